/* Keys and ranges as strings, for maps and sets. */
import type { Key, KeyRange } from "@holdfast/wire-format/internal";
import { familyNameOf, LOCK_PREFIX_BYTES, runOf } from "./lock-ranges.ts";

/**
 * Scratch arrays for converting keys to strings, one for each key length. `String.fromCharCode.apply` reads a plain
 * array so much faster than a typed one that copying the key first is worth it.
 */
const CODES: number[][] = [];

/**
 * The longest key that is copied into a scratch array before it is converted to a string. This bounds the memory of
 * {@link CODES}.
 */
const COPIED_BYTES_MAX = 128;

/** A string that identifies the lock range in which a range begins. It never equals the {@link keyName} of a key. */
export function rangeName({ start }: Pick<KeyRange, "start">): string {
  return keyName(start.subarray(0, LOCK_PREFIX_BYTES));
}

/** Converts a key to a string, for use as the key of a Map. */
export function keyName(key: Key): string {
  const { length } = key;
  // A long key is passed to `fromCharCode` by `apply`, which takes any array-like of numbers and is several times as
  // fast as a spread.
  if (length > COPIED_BYTES_MAX) return String.fromCharCode.apply(undefined, key as unknown as number[]);
  const codes = (CODES[length] ??= Array.from(key));
  for (let index = 0; index < length; index += 1) codes[index] = key[index] as number;
  return String.fromCharCode.apply(undefined, codes);
}

/** The inverse of {@link keyName}. */
export function bytesOfName(name: string): Uint8Array {
  const bytes = new Uint8Array(name.length);
  for (let index = 0; index < name.length; index += 1) bytes[index] = name.charCodeAt(index);
  return bytes;
}

/** The {@link rangeName} of each lock range that shares a key with `range`. */
export function rangeNames(range: KeyRange): readonly string[] {
  const [family, { first, last }] = [familyNameOf(range.start), runOf(range)];
  return Array.from({ length: last - first + 1 }, (_, index) => family + String.fromCharCode(first + index));
}
