/*
 * The two lengths of an item in one word, in memory and in the journal. So a short key pays nothing for the tails of long ones.
 *
 *   BITS    MEANING
 *    0–20   bytes of the value; all ones: a tombstone; one less: the value is longer, and its length stands elsewhere
 *   21–30   bytes of the key's tail
 */
import { KEY_BYTES, type Key } from "@holdfast/wire-format/internal";

const VALUE_BITS = 21;

/** The packed lengths of a tombstone with a short key. */
export const NO_VALUE: number = (1 << VALUE_BITS) - 1;

/** Marks a value of this length or more, whose real length is stored separately. */
export const LONG_VALUE: number = NO_VALUE - 1;

/** Packs the key and value lengths of an item; `value` is undefined for a tombstone. */
export function packLengths(key: Key, value: Uint8Array | undefined): number {
  return (
    ((key.length - KEY_BYTES) << VALUE_BITS) |
    (value === undefined ? NO_VALUE : Math.min(value.length, LONG_VALUE))
  );
}

/** Bytes of the key's tail; 0 for a short key. */
export function tailLengthOf(lengths: number): number {
  return lengths >>> VALUE_BITS;
}

/** Bytes of the value, at most {@link LONG_VALUE}; −1 for a tombstone. */
export function valueLengthOf(lengths: number): number {
  const length = lengths & NO_VALUE;
  return length === NO_VALUE ? -1 : length;
}
