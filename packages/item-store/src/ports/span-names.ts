/*
 * The names of spans. A span is a READ lock on neighbouring lock ranges of one dataset (docs/internals/protocols/scans.md).
 *
 *   OFFSET  SIZE  MEANING
 *        0     1  zone, 3
 *        1     1  0xfe, which no slot and no part has
 *        2    10  what the keys of the dataset have in common
 *       12     1  the first byte of the user keys in its first lock range
 *       13     1  that in its last one
 *       14    18  zeros
 */
import { LockRange } from "@holdfast/lock-protocol";
import { KEY_BYTES, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import { datasetOfItemLock } from "../keys/dataset-locks.ts";
import { FAMILY_BYTES, familyNameOf, keysOfRun, type LockRun, runOf } from "../keys/lock-ranges.ts";
import { SERVED_ZONE } from "./outcome-slots.ts";
import { partOfLock } from "./part-names.ts";

const SPAN_MARK = 0xfe;
const FAMILY_OFFSET = 2;
const RUN_OFFSET = FAMILY_OFFSET + FAMILY_BYTES;

/** The span over a run of lock ranges in the dataset of `key`. */
export function spanLockOf(key: Key, { first, last }: LockRun): LockRange {
  const name = new Uint8Array(KEY_BYTES);
  name.set([SERVED_ZONE, SPAN_MARK]);
  name.set(key.subarray(0, FAMILY_BYTES), FAMILY_OFFSET);
  name.set([first, last], RUN_OFFSET);
  return new LockRange({ start: name, end: name });
}

/** The keys that a span covers; undefined for other locks. */
export function keysOfSpan({ start }: KeyRange): KeyRange | undefined {
  if (start[0] !== SERVED_ZONE || start[1] !== SPAN_MARK) return undefined;
  const run = { first: start[RUN_OFFSET] ?? 0, last: start[RUN_OFFSET + 1] ?? 0 };
  return keysOfRun(start.subarray(FAMILY_OFFSET), run);
}

/** Where a span, a lock range of items or one of its parts lies in its dataset; undefined for other locks. */
export function placeOfLock(
  lock: KeyRange,
): (LockRun & { readonly row: string; readonly isSpan: boolean }) | undefined {
  const spanned = keysOfSpan(lock);
  if (spanned !== undefined) return { ...runOf(spanned), row: familyNameOf(spanned.start), isSpan: true };
  const whole = partOfLock(lock)?.whole ?? lock;
  if (datasetOfItemLock(whole) === undefined) return undefined;
  const first = whole.start[FAMILY_BYTES] ?? 0;
  return { first, last: first, row: familyNameOf(whole.start), isSpan: false };
}
