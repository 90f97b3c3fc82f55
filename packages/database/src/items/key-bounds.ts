/*
 * Converts exclusive bounds to the inclusive bounds that the store takes. Keys have a maximum length, so each key has
 * an exact predecessor and successor.
 */
import { Buffer } from "node:buffer";
import { ownBytes, utf8 } from "@holdfast/environment/internal";
import {
  type Bytes,
  type DatasetScanOptions,
  KeyTooLongError,
  USER_KEY_BYTES_MAX,
} from "@holdfast/item-store/internal";

/** The bounds of a range of keys. */
export interface KeyLimits {
  readonly from?: Bytes | undefined;
  readonly to?: Bytes | undefined;
  readonly after?: Bytes | undefined;
  readonly before?: Bytes | undefined;
}

/** The inclusive bounds of a range. */
export interface IncludedBounds {
  readonly from?: Bytes;
  readonly to?: Bytes;
}

const NO_KEYS: IncludedBounds = { from: Uint8Array.of(1), to: Uint8Array.of(0) };

/** A key range as the item store's scans take it. A field that is undefined counts as missing. */
export type ItemStoreRange = Pick<
  DatasetScanOptions,
  "from" | "to" | "prefix" | "limit" | "reverse" | "signal"
>;

/** Converts a validated key range to the form that the item store takes, which has no exclusive bounds. */
export function storeRangeOf(range: KeyLimits): ItemStoreRange {
  if ((range.after ?? range.before) === undefined) return range as ItemStoreRange;
  const { from: _from, to: _to, after: _after, before: _before, ...rest } = range;
  return { ...rest, ...includedBounds(range) };
}

/** The same range with only `from` and `to`. @throws {@link KeyTooLongError} */
export function includedBounds({ from, to, after, before }: KeyLimits): IncludedBounds {
  const next = after === undefined ? from : keyAfter(boundOf("after", after));
  const previous = before === undefined ? to : keyBefore(boundOf("before", before));
  if (next === "none" && after !== undefined) return NO_KEYS;
  if (previous === "none" && before !== undefined) return NO_KEYS;
  const first = from !== undefined && next !== undefined && isBelow(next, from) ? from : next;
  const last = to !== undefined && previous !== undefined && isBelow(to, previous) ? to : previous;
  return { ...(first !== undefined && { from: first }), ...(last !== undefined && { to: last }) };
}

function boundOf(name: string, key: Bytes): Uint8Array {
  const bytes = ownBytes(name, key);
  if (bytes.length > USER_KEY_BYTES_MAX) throw new KeyTooLongError(bytes.length, USER_KEY_BYTES_MAX, name);
  return bytes;
}

function keyAfter(key: Uint8Array): Uint8Array | "none" {
  if (key.length < USER_KEY_BYTES_MAX) return Uint8Array.of(...key, 0);
  const place = key.findLastIndex((byte) => byte !== 0xff);
  return place < 0 ? "none" : key.slice(0, place + 1).map((byte, index) => byte + Number(index === place));
}

function keyBefore(key: Uint8Array): Uint8Array | "none" {
  const last = key.at(-1) ?? 0;
  if (last === 0) return key.length > 1 ? key.slice(0, -1) : "none";
  const previous = new Uint8Array(USER_KEY_BYTES_MAX).fill(0xff);
  previous.set(key);
  previous[key.length - 1] = last - 1;
  return previous;
}

/** True if `one` sorts before `other`. */
export function isBelow(one: Bytes, other: Bytes): boolean {
  return Buffer.compare(encodeKey(one), encodeKey(other)) < 0;
}

function encodeKey(key: Bytes): Uint8Array {
  return typeof key === "string" ? utf8.encode(key) : key;
}
