/*
 * How a reference says that its segment was set aside (V3 in docs/protocols/versions.md).
 *
 * Such a segment has keys of one dataset and the level `ASIDE_LEVEL`. It needs no age, so its `order` holds two cuts: that of its group in
 * the upper 32 bits, and the least one of its rows in the lower.
 */
import { CHUNK_BLOCKS, type SegmentRef } from "@holdfast/segment";
import type { Key } from "@holdfast/wire-format";

/** The `level` of segments that only snapshots read. */
export const ASIDE_LEVEL = 16;

/** Segments that were set aside share chunks if they have fewer blocks than this. */
export const SHARING_BLOCKS: number = CHUNK_BLOCKS / 2;

/** Where a key has the number of its dataset: u64, big-endian, behind the zone. All items of a volume are in one zone. */
export const DATASET_OFFSET = 1;

/** The dataset of a key. */
export function datasetOf(key: Key): bigint {
  return new DataView(key.buffer, key.byteOffset).getBigUint64(DATASET_OFFSET);
}

/** The cut of the snapshot in whose group a segment is. */
export function groupCutOf({ order }: SegmentRef): number {
  return Number(order >> 32n);
}

/** The least cut in the rows of a segment that was set aside. */
export function leastCutOf({ order }: SegmentRef): number {
  return Number(BigInt.asUintN(32, order));
}

/** A segment as part of a group. */
export function inGroup(
  ref: SegmentRef,
  cuts: { readonly group: number; readonly least: number },
): SegmentRef {
  return { ...ref, level: ASIDE_LEVEL, order: (BigInt(cuts.group) << 32n) | BigInt(cuts.least) };
}
