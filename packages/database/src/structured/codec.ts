/*
 * The encoding "structured": values that JSON cannot hold (docs/internals/formats/datasets.md).
 *
 * A value is the byte 0xc1 and MessagePack. Neither MessagePack nor UTF-8 uses that byte, so anything else is read as JSON. A dataset can
 * therefore change from "json" to this encoding, and counters and the values that commands write stay readable.
 */
import { copyBytes, KIB, seal, SEALED_BYTES_MIN, sealedBytes } from "@holdfast/environment/internal";
import { type Bytes, type Codec, parseJson } from "@holdfast/item-store/internal";
import { encode, ExtData } from "@msgpack/msgpack";
import { Type } from "./extensions.ts";
import { packLongTexts } from "./long-texts.ts";
import { Packing } from "./packing.ts";
import { unpack } from "./unpack.ts";

/** The first byte of a value that is not JSON. */
export const MARK = 0xc1;

/** A longer record is not stored as JSON, whose escapes and digits could take it beyond the limit for values. */
const JSON_LENGTH_MAX = 128 * KIB;

/** A collection decodes each record that it has just encoded. A long one is copied from here instead, and shares its strings. */
const encodedRecords: WeakMap<Uint8Array, unknown> = new WeakMap();

/** The codec. `encode` throws a TypeError that names the field for what it cannot hold. An instance of a class comes back as a plain object. */
export const STRUCTURED: Codec<unknown> = {
  encode: (value) => {
    const packing = new Packing();
    return bytesOf(packing.packable(value), packing);
  },
  decode: (bytes) => (bytes[0] === MARK ? unpack(bytes.subarray(1)) : parseJson(bytes)),
};

/** The same for the records of collections. A record is stored as JSON if that loses nothing, because V8 reads JSON several times as fast, except for long texts. */
export const RECORD_CODEC: Codec<unknown> = {
  decode(bytes) {
    const known = bytes.length < SEALED_BYTES_MIN ? undefined : encodedRecords.get(bytes);
    if (known !== undefined) return copyOfJson(known);
    return STRUCTURED.decode(bytes[0] === MARK ? copyBytes(bytes) : bytes);
  },
  isBorrowing: true,
  encode(value) {
    const packing = new Packing();
    const packable = packing.packable(value);
    if (packing.isMostlyLongText) {
      const bytes = seal(packLongTexts(MARK, packable));
      if (isJson(packable)) encodedRecords.set(bytes, packable);
      return bytes;
    }
    const text = packing.leastBytes <= JSON_LENGTH_MAX && isJson(packable) ? JSON.stringify(packable) : "";
    if (text === "" || text.length > JSON_LENGTH_MAX) return bytesOf(packable, packing);
    if (text.length < SEALED_BYTES_MIN) return text;
    const bytes = sealedBytes("value", text);
    encodedRecords.set(bytes, packable);
    return bytes;
  },
};

function bytesOf(packable: unknown, { leastBytes, isMostlyLongText }: Packing): Bytes {
  if (packable instanceof ExtData && packable.type === Type.undefined)
    throw new TypeError("value must not be undefined: delete the key instead");
  // `increment` counts in decimal text.
  if (Number.isSafeInteger(packable)) return JSON.stringify(packable);
  if (isMostlyLongText) return packLongTexts(MARK, packable);
  // The header of an array with one element holds the place of the mark. Room for the whole value saves the copies of a growing buffer.
  const bytes = encode([packable], { initialBufferSize: leastBytes + 2 * KIB });
  bytes[0] = MARK;
  return bytes;
}

function copyOfJson(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOfJson);
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, copyOfJson(part)]));
}

function isJson(packable: unknown): boolean {
  if (typeof packable === "number") return Number.isFinite(packable);
  if (typeof packable !== "object" || packable === null) return true;
  const isPlain = Array.isArray(packable) || Object.getPrototypeOf(packable) === Object.prototype;
  return isPlain && Object.values(packable).every(isJson);
}
