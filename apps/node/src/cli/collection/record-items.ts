/* Records as the items that commands read and write. A record is JSON if that loses nothing, and otherwise a structured value. */
import { isUtf8 } from "node:buffer";
import { isDeepStrictEqual } from "node:util";
import { type Change, itemKeyOf, RECORDS } from "@holdfast/collection";
import { utf8 } from "@holdfast/environment";
import type { Bytes, ChangedEntry } from "@holdfast/item-store/internal";
import { kindOf } from "@holdfast/datasets/internal";
import { UsageError } from "@holdfast/text";
import { copyOf, encodeRecord, STRUCTURED } from "@holdfast/values";
import type { AccessScan } from "@holdfast/volume-node";
import { structuredValueOf } from "../output/structured-text.ts";

/** The key in the dataset for a record's key, or for its beginning. */
export function innerKey(key: Bytes = ""): Buffer {
  return Buffer.concat([Buffer.from(RECORDS), typeof key === "string" ? utf8.encode(key) : key]);
}

/** The range in the dataset for a range of records. */
export function innerScan({ prefix, from, to, ...rest }: AccessScan): AccessScan {
  return {
    ...rest,
    prefix: innerKey(prefix),
    ...(from !== undefined && { from: innerKey(from) }),
    ...(to !== undefined && { to: innerKey(to) }),
  };
}

/**
 * Converts the stored item of a collection's record to the form that commands show: the key loses its internal prefix,
 * and the value becomes JSON where that is possible.
 */
export function outerItem<T extends ChangedEntry>(item: T, jsonBytesMax?: number): T {
  return {
    ...item,
    key: item.key.subarray(RECORDS.length),
    value: item.value && outerValue(item.value, jsonBytesMax),
  };
}

/**
 * A stored record's value as commands show it: as JSON if that loses nothing and fits `jsonBytesMax`, and otherwise
 * unchanged.
 */
export function outerValue(stored: Uint8Array, jsonBytesMax: number = Infinity): Uint8Array {
  const record = structuredValueOf(stored);
  if (record === undefined) return stored;
  const json = JSON.stringify(record, (_name, value: unknown) => (typeof value === "bigint" ? "" : value));
  const isFit = Buffer.byteLength(json) <= jsonBytesMax && isDeepStrictEqual(JSON.parse(json), record);
  return isFit ? Buffer.from(utf8.encode(json)) : stored;
}

/** @throws {@link UsageError}, {@link KeyTooLongError} */
export function parseRecordKey(key: Uint8Array): string {
  if (!isUtf8(key)) throw new UsageError("the key of a record must be valid UTF-8");
  const text = Buffer.from(key).toString();
  itemKeyOf(text);
  return text;
}

/**
 * Parses the bytes that the user has given for a record, and returns its value and the bytes to store.
 *
 * @throws {@link UsageError}
 */
export function parseRecord(given: Uint8Array): NonNullable<Change["record"]> {
  const rule = 'a record of a collection must be a JSON object, such as {"name":"Ada"}';
  try {
    const value = STRUCTURED.decode(new Uint8Array(given));
    if (typeof value === "object" && value !== null && kindOf(value) === "Object") {
      const copy = copyOf(value, { isPassing: true });
      return { value, bytes: encodeRecord(copy), ofNewFormat: copy.ofNewFormat };
    }
  } catch (cause) {
    throw new UsageError(`${rule}: ${cause instanceof Error ? cause.message : String(cause)}`, { cause });
  }
  throw new UsageError(rule);
}
