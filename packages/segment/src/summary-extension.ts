/*
 * What format 2 adds to the summary of a segment, in its reference and in its footer: a struct, then the tails of the first and the last key.
 */
import { isBytes } from "@holdfast/environment";
import { type Key, type StructCodec, struct, u16, u64 } from "@holdfast/wire-format";
import { KEY_BYTES, KEY_BYTES_MAX, checkKey, flag, u32 } from "@holdfast/wire-format/stable";

/** The cuts of a segment's items. A cut is the number by which snapshots divide writes into earlier and later ones. */
export interface SegmentCuts {
  /** Least cut of a row; absent if the cut is fixed. */
  readonly min?: number;
  /** Greatest cut of an item. */
  readonly max: number;
  /** True: every item has the cut `max`, regardless of its row. False: each row holds its own cuts in place of a seq. */
  readonly isFixed: boolean;
}

/** The snapshots and bookmarks for which a merge kept deletions that hide nothing. */
export interface KeptDeletions {
  /** The start of the range of cuts. Each deletion was kept for a snapshot or a bookmark whose cut is in this range. */
  readonly firstCut: number;
  readonly lastCut: number;
  /** The number of snapshots and bookmarks that the segment's datasets had in that range; at least 1. */
  readonly baseCount: number;
}

/** The fields of a summary that the extension completes. */
export interface ExtendedFields {
  /** Smallest key. */
  readonly first: Key;
  /** Greatest key. */
  readonly last: Key;
  /** Absent: every item has cut 0. */
  readonly cuts?: SegmentCuts;
  /** Only in references. */
  readonly keptDeletions?: KeptDeletions;
  /** The least extent, in blocks, that holds its longest item. Absent if no value exceeds 64 KiB. */
  readonly largeItemBlocks?: number;
  /** The earliest time at which one of its items may end, in milliseconds since 1970. Absent if all are permanent. */
  readonly firstEndMs?: number;
}

/** What stands in front of the two tails. */
export interface SummaryExtension extends KeptDeletions {
  readonly cutMin: number;
  readonly cutMax: number;
  readonly hasRowCuts: boolean;
  readonly largeItemBlocks: number;
  readonly firstTailBytes: number;
  readonly lastTailBytes: number;
  readonly firstEndMs: bigint;
}

/** Layout of {@link SummaryExtension}. */
export const SummaryExtension: StructCodec<SummaryExtension> = struct("SummaryExtension", {
  cutMax: u32,
  hasRowCuts: flag,
  largeItemBlocks: u16,
  firstTailBytes: u16,
  lastTailBytes: u16,
  firstCut: u32,
  lastCut: u32,
  baseCount: u32,
  cutMin: u32,
  firstEndMs: u64,
});

/** Bytes of an extension with the longest tails. */
export const EXTENSION_BYTES_MAX: number = SummaryExtension.sizeBytes + 2 * (KEY_BYTES_MAX - KEY_BYTES);

/** The codec of a struct that is followed by an extension, unless that would be all zeros. `read` and `write` know the struct alone. */
export function extended<Fixed extends Pick<ExtendedFields, "first" | "last">>(
  fixed: StructCodec<Fixed>,
): StructCodec<Fixed & ExtendedFields> {
  const tailsStart = fixed.sizeBytes + SummaryExtension.sizeBytes;
  return { ...fixed, signature: `${fixed.signature}+${SummaryExtension.signature}`, encode, decode };

  function encode(value: Fixed & ExtendedFields): Uint8Array {
    const { first, last, cuts, keptDeletions, largeItemBlocks = 0 } = value;
    checkKey("first", first);
    checkKey("last", last);
    const extension: SummaryExtension = {
      cutMin: cuts?.min ?? 0,
      cutMax: cuts?.max ?? 0,
      hasRowCuts: cuts?.isFixed === false,
      largeItemBlocks,
      firstTailBytes: first.length - KEY_BYTES,
      lastTailBytes: last.length - KEY_BYTES,
      firstCut: keptDeletions?.firstCut ?? 0,
      lastCut: keptDeletions?.lastCut ?? 0,
      baseCount: keptDeletions?.baseCount ?? 0,
      firstEndMs: BigInt(value.firstEndMs ?? 0),
    };
    if (isEmpty(extension)) return fixed.encode(value);
    const bytes = new Uint8Array(tailsStart + extension.firstTailBytes + extension.lastTailBytes);
    const view = new DataView(bytes.buffer);
    fixed.write(view, 0, {
      ...value,
      first: first.subarray(0, KEY_BYTES),
      last: last.subarray(0, KEY_BYTES),
    });
    SummaryExtension.write(view, fixed.sizeBytes, extension);
    bytes.set(first.subarray(KEY_BYTES), tailsStart);
    bytes.set(last.subarray(KEY_BYTES), tailsStart + extension.firstTailBytes);
    return bytes;
  }

  function decode(bytes: Uint8Array): Fixed & ExtendedFields {
    if (!isBytes(bytes) || bytes.length < tailsStart) return fixed.decode(bytes);
    const value = fixed.decode(bytes.subarray(0, fixed.sizeBytes));
    const extension = SummaryExtension.decode(bytes.subarray(fixed.sizeBytes, tailsStart));
    const { cutMin, cutMax, hasRowCuts, largeItemBlocks, firstTailBytes, lastTailBytes } = extension;
    const { firstCut, lastCut, baseCount } = extension;
    const sizeBytes = isEmpty(extension) ? fixed.sizeBytes : tailsStart + firstTailBytes + lastTailBytes;
    if (bytes.length !== sizeBytes)
      throw new RangeError(`${fixed.name} has ${sizeBytes} bytes, not ${bytes.length}`);
    // Assigned, because spreading takes several times as long, and every reference with cuts comes this way.
    const fields: { -readonly [Name in keyof ExtendedFields]: ExtendedFields[Name] } = value;
    if (firstTailBytes > 0)
      fields.first = joinKey(value.first, bytes.subarray(tailsStart, tailsStart + firstTailBytes));
    if (lastTailBytes > 0) fields.last = joinKey(value.last, bytes.subarray(tailsStart + firstTailBytes));
    if (hasRowCuts) fields.cuts = { min: cutMin, max: cutMax, isFixed: false };
    else if (cutMax > 0) fields.cuts = { max: cutMax, isFixed: true };
    if (extension.firstEndMs > Number.MAX_SAFE_INTEGER)
      throw new RangeError(`${fixed.name} has no valid first end`);
    if (extension.firstEndMs > 0n) fields.firstEndMs = Number(extension.firstEndMs);
    if (largeItemBlocks > 0) fields.largeItemBlocks = largeItemBlocks;
    if (firstCut + lastCut + baseCount > 0) fields.keptDeletions = { firstCut, lastCut, baseCount };
    return value;
  }
}

function isEmpty(extension: SummaryExtension): boolean {
  return !Object.values(extension).some(Boolean);
}

function joinKey(head: Key, tail: Uint8Array): Key {
  const key = new Uint8Array(KEY_BYTES + tail.length);
  key.set(head);
  key.set(tail, KEY_BYTES);
  checkKey("a bound of a segment", key);
  return key;
}
