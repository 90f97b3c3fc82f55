/* Arithmetic of key ranges. Both ends are included. */
import {
  compareBytes,
  FIRST_KEY,
  type Key,
  type KeyRange,
  LAST_KEY,
  nextKey,
  previousKey,
} from "@holdfast/wire-format/internal";

/** Every key of a store. */
export const ALL_KEYS: KeyRange = { start: FIRST_KEY, end: LAST_KEY };

/** The intersection of two ranges. If it is empty, its start is greater than its end. */
export function overlapOf(a: KeyRange, b: KeyRange): KeyRange {
  return {
    start: compareBytes(a.start, b.start) > 0 ? a.start : b.start,
    end: compareBytes(a.end, b.end) < 0 ? a.end : b.end,
  };
}

/** The smallest range that contains both. */
export function hullOf(a: KeyRange, b: KeyRange): KeyRange {
  return {
    start: compareBytes(a.start, b.start) < 0 ? a.start : b.start,
    end: compareBytes(a.end, b.end) > 0 ? a.end : b.end,
  };
}

/** The part of `range` that a scan has covered on reaching `key`. */
export function passed(range: KeyRange, key: Key, isReverse: boolean): KeyRange {
  return isReverse ? { start: key, end: range.end } : { start: range.start, end: key };
}

/** The rest of `range` after `key`. The position advances strictly, so a scan cannot loop. */
export function rest(range: KeyRange, key: Key | undefined, isReverse: boolean): KeyRange | undefined {
  if (key === undefined) return range;
  const start = isReverse ? range.start : nextKey(key);
  const end = isReverse ? previousKey(key) : range.end;
  if (start === undefined || end === undefined || compareBytes(start, end) > 0) return undefined;
  return { start, end };
}
