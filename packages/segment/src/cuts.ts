/*
 * The eight bytes behind the key of a row hold a seq, or two cuts. The segment's reference says which.
 */
import { integerIn } from "@holdfast/environment/stable";
import type { ItemPosition } from "./item-position.ts";
import { ROW_SEQ, type SegmentSummary } from "./format.ts";

/** The position of an item's version among the cuts of its volume. */
export interface ItemCuts {
  /** The cut that was in force when the version was written. */
  readonly cut: number;
  /** The cut of the oldest version that this version has replaced. For a new write, it equals `cut`. */
  readonly since: number;
}

const checkCut = integerIn(0, 0xffff_ffff);

/** Packs cuts into the number that a writer with `hasCuts` takes in place of a seq. @throws RangeError unless 0 ≤ since ≤ cut < 2^32. */
export function seqOfCuts({ cut, since }: ItemCuts): bigint {
  checkCut("cut", cut);
  integerIn(0, cut)("since", since);
  return (BigInt(cut) << 32n) | BigInt(since);
}

/** The cuts of an item that was read from this segment with this seq. */
export function cutsOf({ cuts }: SegmentSummary, seq: bigint): ItemCuts {
  if (cuts?.isFixed === false) return { cut: Number(seq >> 32n), since: Number(BigInt.asUintN(32, seq)) };
  const cut = cuts?.max ?? 0;
  return { cut, since: cut };
}

/** The cut of a row that holds cuts. */
export function cutAt({ row, rowOffset }: ItemPosition): number {
  return row.getUint32(rowOffset + ROW_SEQ + 4, true);
}

/** The `since` of a row that holds cuts. */
export function sinceAt({ row, rowOffset }: ItemPosition): number {
  return row.getUint32(rowOffset + ROW_SEQ, true);
}

/** Overwrites the cuts of a row. Only for rows of a stream: those of other cursors lie in the cache. */
export function setCutsAt({ row, rowOffset }: ItemPosition, { cut, since }: ItemCuts): void {
  row.setUint32(rowOffset + ROW_SEQ, since, true);
  row.setUint32(rowOffset + ROW_SEQ + 4, cut, true);
}
