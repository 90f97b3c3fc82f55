/*
 * The encoding "structured" for the records of collections. It follows the same rules as for items, and differs in two things. It gives a
 * copy of the record, which saves decoding it for the indexes. And it prefers MessagePack also for a plain record whose JSON would be much
 * longer or slower.
 */
import { types } from "node:util";
import type { RecordCodec } from "@holdfast/collection/internal";
import { KIB, seal, SEALED_BYTES_MIN, sealedBytes } from "@holdfast/environment/internal";
import type { Bytes } from "@holdfast/item-store/internal";
import { packedBytes, Packing, STRUCTURED } from "@holdfast/volume-node/light";

/** A longer record is not stored as JSON, whose escapes and digits could take it beyond the limit for values. */
const JSON_LENGTH_MAX = 128 * KIB;

/** A record is stored as JSON only if that takes at most this many times the bytes of MessagePack. */
const JSON_GROWTH_MAX = 1.3;

/**
 * The values of long records that were just encoded. A collection may decode such a record several times. It then gets a
 * copy of the value, which shares the strings.
 */
const encodedRecords: WeakMap<Uint8Array, unknown> = new WeakMap();

/** The codec of records. V8 reads JSON several times as fast as MessagePack, except for long texts. */
export const RECORD_CODEC: RecordCodec = {
  decode(bytes) {
    const known = bytes.length < SEALED_BYTES_MIN ? undefined : encodedRecords.get(bytes);
    if (known !== undefined) return copyOfJson(known);
    return STRUCTURED.decode(bytes);
  },
  isBorrowing: true,
  encode: (value) => encodeRecord(value).encoded,
  encodeWithCopy: encodeRecord,
  plainCopyOf(value) {
    const packing = new Packing();
    return decodedFormOf(packing.packable(value), packing);
  },
};

function encodeRecord(value: unknown): { readonly encoded: Bytes; readonly copy?: unknown } {
  const packing = new Packing();
  const packable = packing.packable(value);
  if (packing.isMostlyLongText) {
    const encoded = seal(packedBytes(packable, packing));
    if (!Number.isNaN(packedLengthOf(packable))) encodedRecords.set(encoded, packable);
    return { encoded };
  }
  const packedLength = packing.leastBytes <= JSON_LENGTH_MAX ? packedLengthOf(packable) : Number.NaN;
  if (Number.isNaN(packedLength))
    return { encoded: packedBytes(packable, packing), copy: decodedFormOf(packable, packing) };
  const text = JSON.stringify(packable);
  // `copy` stands in for the result of decoding the record. A value that has the same object at several paths cannot,
  // because decoding gives a separate object for each path.
  const copy = packing.hasRepeatedObject ? undefined : packable;
  // MessagePack is used if the JSON is too long, or too much longer than MessagePack. Both lengths count a character as
  // one byte; UTF-8 would add the same to both, which only lowers their ratio.
  if (text.length > Math.min(JSON_LENGTH_MAX, JSON_GROWTH_MAX * (1 + packedLength)))
    return { encoded: packedBytes(packable, packing), copy };
  if (text.length < SEALED_BYTES_MIN) return { encoded: text, copy };
  const encoded = sealedBytes("value", text);
  encodedRecords.set(encoded, packable);
  return { encoded };
}

/** A result of `Packing`, if decoding would give the same: it has only values of JSON and dates, and no object twice. */
function decodedFormOf(packable: unknown, { hasRepeatedObject }: Packing): unknown {
  return !hasRepeatedObject && needsNoExtension(packable) ? packable : undefined;
}

function needsNoExtension(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return true;
  if (Array.isArray(value)) return value.every(needsNoExtension);
  const isPlain = Object.getPrototypeOf(value) === Object.prototype;
  return isPlain ? Object.values(value).every(needsNoExtension) : types.isDate(value);
}

function copyOfJson(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOfJson);
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, copyOfJson(part)]));
}

/** A lower bound for the bytes that MessagePack takes for a result of `Packing`; NaN if JSON cannot hold it. */
function packedLengthOf(value: unknown): number {
  if (typeof value === "string") return value.length + (value.length < 32 ? 1 : 2);
  if (typeof value === "number") return Number.isFinite(value) ? packedLengthOfNumber(value) : Number.NaN;
  if (typeof value !== "object" || value === null) return 1;
  const isArray = Array.isArray(value);
  // A value with a custom prototype or a `toJSON` cannot be stored as JSON, because `JSON.stringify` would call a
  // `toJSON` that the program may have added to a prototype. Primitives need no such check.
  if ((!isArray && Object.getPrototypeOf(value) !== Object.prototype) || "toJSON" in value) return Number.NaN;
  let length = 1;
  for (const part of isArray ? value : Object.values(value)) length += packedLengthOf(part);
  if (!isArray) for (const name of Object.keys(value)) length += packedLengthOf(name);
  return length;
}

function packedLengthOfNumber(value: number): number {
  const size = Math.abs(value);
  if (!Number.isInteger(value) || size >= 2 ** 32) return 9;
  if (size >= 2 ** 16) return 5;
  if (size >= 2 ** 8) return 3;
  return size >= 2 ** 7 ? 2 : 1;
}
