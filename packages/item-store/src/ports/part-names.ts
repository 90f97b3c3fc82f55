/*
 * Parts of split ranges (D21 to D24). A part is a run of keys that one member uses alone, under a lock with this name:
 *
 *   OFFSET  SIZE  MEANING
 *        0     1  zone, 3
 *        1     1  0xff, which no slot has
 *        2    11  the prefix of the whole range
 *       13     8  the split, big-endian: never the same for two splits
 *       21     1  the part's number
 *       22    10  zeros
 *
 * The bounds are not in the name, so they may lie anywhere in long keys.
 */
import { LockRange } from "@holdfast/lock-protocol";
import { compareBytes, KEY_BYTES, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import type { RangePart } from "./served-messages.ts";
import { LOCK_PREFIX_BYTES, lockRangeOf } from "../keys/lock-ranges.ts";
import { SERVED_ZONE } from "./outcome-slots.ts";

const PART_MARK = 0xff;

const PREFIX_OFFSET = 2;

const SPLIT_OFFSET = PREFIX_OFFSET + LOCK_PREFIX_BYTES;

/** The name of the lock of one part. */
export function partLockName(whole: KeyRange, split: bigint, number: number): Key {
  const name = new Uint8Array(KEY_BYTES);
  name.set([SERVED_ZONE, PART_MARK]);
  name.set(whole.start.subarray(0, LOCK_PREFIX_BYTES), PREFIX_OFFSET);
  new DataView(name.buffer).setBigUint64(SPLIT_OFFSET, split);
  name[SPLIT_OFFSET + 8] = number;
  return name;
}

/** The range and the split to which a lock belongs; undefined unless it is the lock of a part. */
export function partOfLock({
  start,
}: KeyRange): { readonly whole: LockRange; readonly split: bigint } | undefined {
  if (start[0] !== SERVED_ZONE || start[1] !== PART_MARK) return undefined;
  const split = new DataView(start.buffer, start.byteOffset).getBigUint64(SPLIT_OFFSET);
  return { whole: lockRangeOf(start.subarray(PREFIX_OFFSET)), split };
}

/** True if a key of the part's range lies in the part. */
export function partHas({ from, before }: RangePart, key: Key): boolean {
  return compareBytes(from, key) <= 0 && (before === undefined || compareBytes(key, before) < 0);
}
