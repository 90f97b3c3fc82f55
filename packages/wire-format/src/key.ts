/*
 * Keys: a head of 32 bytes and, in a long key, a tail. Keys are compared as bytes.
 *
 *   OFFSET  SIZE  MEANING (big-endian, so that the order of the bytes is the order of the fields)
 *        0     1  zone
 *        1     8  first
 *        9     1  type
 *       10     8  second
 *       18     8  third
 *       26     6  fourth (48 bits)
 *       32     …  tail of a long key, 1 to 1,003 bytes
 *
 * Only a head that ends in `LONG_KEY_MARK` can have a tail. So a range of 32-byte keys whose end has a greater last
 * byte holds all long keys of its heads. The length says that a key is long: any 32 bytes are a key.
 */

import {
  bigintIn,
  checkBytes,
  copyBytes,
  integerIn,
  objectWith,
  outOfRange,
  U64_MAX,
} from "@holdfast/environment/stable";

/** Bytes in a short key, and in the head of a long one. */
export const KEY_BYTES = 32;

/** Bytes in the longest tail: with the 21 bytes that a head has for users, their keys reach 1,024. */
export const KEY_TAIL_BYTES_MAX = 1003;

/** Bytes in the longest key. */
export const KEY_BYTES_MAX: number = KEY_BYTES + KEY_TAIL_BYTES_MAX;

/** The last byte of a long key's head. */
export const LONG_KEY_MARK = 0x80;

/** A key: 32 bytes, or a marked head and a tail; code that receives a key must not modify it. */
export type Key = Uint8Array;

/** The fields of a key, for those that are made of numbers. */
export interface KeyFields {
  /** 0 … 255; what the key is about. */
  readonly zone: number;
  readonly first: bigint;
  /** 0 … 255. */
  readonly type: number;
  readonly second: bigint;
  readonly third: bigint;
  /** 0 … 2^48−1. */
  readonly fourth: number;
}

/** A range of keys, both ends included. */
export interface KeyRange {
  readonly start: Key;
  readonly end: Key;
}

/** The smallest key. */
export const FIRST_KEY: Key = new Uint8Array(KEY_BYTES);

/** The greatest key. */
export const LAST_KEY: Key = new Uint8Array(KEY_BYTES).fill(0xff);

/** V8 keeps shorter arrays in its heap, and would have to move them out for a native call. */
const NATIVE_BYTES_MIN = 65;

/** The comparison of Node.js, Bun and Deno. Other hosts have none. */
const nativeCompare = (globalThis as { readonly Buffer?: { readonly compare: typeof compareBytes } }).Buffer
  ?.compare;

const byte = integerIn(0, 0xff);
const word = bigintIn(0n, U64_MAX);
const shortWord = integerIn(0, 2 ** 48 - 1);

/** True if the bytes are a key, short or long. */
export function isKey(bytes: Uint8Array): boolean {
  const { length } = bytes;
  return length === KEY_BYTES || (length <= KEY_BYTES_MAX && bytes[KEY_BYTES - 1] === LONG_KEY_MARK);
}

/** Checks that the argument is a key. @throws TypeError if it is not bytes, RangeError for a wrong length; both name the argument. */
export function checkKey(name: string, key: unknown): asserts key is Key {
  checkBytes(name, key);
  if (key.length !== KEY_BYTES && !isKey(key))
    throw outOfRange(
      name,
      `${KEY_BYTES} bytes, or up to ${KEY_BYTES_MAX} with the mark of a long key, as toKey() makes them`,
      key.length,
    );
}

/** Checks that the argument is a key of 32 bytes. @throws as {@link checkKey}. */
export function checkShortKey(name: string, key: unknown): asserts key is Key {
  checkBytes(name, key);
  if (key.length !== KEY_BYTES) throw outOfRange(name, `${KEY_BYTES} bytes`, key.length);
}

/** Checks that the argument is a range of keys. @throws as {@link checkKey} when an end is not a key. */
export function checkRange(name: string, range: unknown): asserts range is KeyRange {
  objectWith()(name, range);
  const { start, end } = range as Partial<KeyRange>;
  checkKey(`${name}.start`, start);
  checkKey(`${name}.end`, end);
}

/** Checks a range and copies it, so that the caller may reuse its bytes. @throws as {@link checkRange}. */
export function copyRange(name: string, range: unknown): KeyRange {
  checkRange(name, range);
  return { start: copyBytes(range.start), end: copyBytes(range.end) };
}

/** Packs the fields of a key. @throws RangeError when one does not fit. */
export function packKey(fields: KeyFields): Key {
  objectWith()("fields", fields);
  const { zone, type, fourth } = fields;
  byte("zone", zone);
  byte("type", type);
  shortWord("fourth", fourth);
  word("first", fields.first);
  word("second", fields.second);
  word("third", fields.third);
  const key = new Uint8Array(KEY_BYTES);
  const view = new DataView(key.buffer);
  view.setUint8(0, zone);
  view.setBigUint64(1, fields.first);
  view.setUint8(9, type);
  view.setBigUint64(10, fields.second);
  view.setBigUint64(18, fields.third);
  view.setUint16(26, Math.floor(fourth / 2 ** 32));
  view.setUint32(28, fourth % 2 ** 32);
  return key;
}

/** The fields of a key. @throws RangeError when it does not have 32 bytes. */
export function unpackKey(key: Key): KeyFields {
  checkShortKey("key", key);
  const view = new DataView(key.buffer, key.byteOffset, KEY_BYTES);
  return {
    zone: view.getUint8(0),
    first: view.getBigUint64(1),
    type: view.getUint8(9),
    second: view.getBigUint64(10),
    third: view.getBigUint64(18),
    fourth: view.getUint16(26) * 2 ** 32 + view.getUint32(28),
  };
}

/** Negative, zero or positive as `a` sorts before, with or after `b`. Shorter first when one starts the other. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let index = 0; index < length; index += 1) {
    const difference = (a[index] as number) - (b[index] as number);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** True when the two hold the same bytes. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  return (a.length < NATIVE_BYTES_MIN ? compareBytes : (nativeCompare ?? compareBytes))(a, b) === 0;
}

/** True when `key` lies in `range`. */
export function rangeHas(range: KeyRange, key: Key): boolean {
  return compareBytes(range.start, key) <= 0 && compareBytes(key, range.end) <= 0;
}

/** True when the two ranges share a key. */
export function rangesOverlap(a: KeyRange, b: KeyRange): boolean {
  return compareBytes(a.start, b.end) <= 0 && compareBytes(b.start, a.end) <= 0;
}

/** Lower-case hexadecimal of any bytes, for messages and for maps. */
export function toHex(bytes: Uint8Array): string {
  return bytes.toHex();
}
