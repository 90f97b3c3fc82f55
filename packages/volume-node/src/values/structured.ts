/*
 * The encoding "structured", which is the default of items and the encoding of records (docs/internals/formats/datasets.md).
 *
 * A value is JSON wherever that loses nothing, so counters, commands and handles with "json" read it. Any other value is the byte 0xc1 and
 * MessagePack. Neither MessagePack nor UTF-8 uses that byte.
 */
import { copyBytes, KIB, pooledCopy } from "@holdfast/environment/internal";
import { type Codec, parseJson } from "@holdfast/item-store/internal";
import { encode, Encoder } from "@msgpack/msgpack";
import { packLongTexts } from "./long-texts.ts";
import { Packing, UNDEFINED } from "./packing.ts";
import { isPlainJson } from "./plain-json.ts";
import { unpack } from "./unpack.ts";

/** The first byte of a value that is not JSON. */
export const MARK = 0xc1;

/** The bytes with which MessagePack begins a binary value. */
const BINARY_MARKS = [0xc4, 0xc5, 0xc6] as const;

/** Values up to this size share one encoder, whose buffer stays as large as the largest of them. */
const SHORT_BYTES_MAX = 4 * KIB;

let encoder: Encoder | undefined;

/** The codec. `encode` throws a TypeError that names the field for what it cannot hold. An instance of a class comes back as a plain object. */
export const STRUCTURED: Codec<unknown> = {
  encode(value) {
    if (isPlainJson(value)) return JSON.stringify(value);
    const packing = new Packing();
    const packable = packing.packable(value);
    return isPlainJson(packable) ? JSON.stringify(packable) : packedBytes(packable, packing);
  },
  decode: (bytes) => (bytes[0] === MARK ? unpackLent(bytes.subarray(1)) : parseJson(bytes)),
  isBorrowing: true,
};

/** The form with types of what `packing` has made. */
export function packedBytes(packable: unknown, { leastBytes, isMostlyLongText }: Packing): Uint8Array {
  if (packable === UNDEFINED) throw new TypeError("value must not be undefined: delete the key instead");
  if (isMostlyLongText) return packLongTexts(MARK, packable);
  // The encoded value must begin with the byte `MARK`. To avoid a copy, it is encoded as an array with one element,
  // whose header byte is then overwritten. A buffer of the full size saves the copies of a growing one.
  const bytes =
    leastBytes <= SHORT_BYTES_MAX
      ? pooledCopy((encoder ??= new Encoder()).encodeSharedRef([packable]))
      : encode([packable], { initialBufferSize: leastBytes + 2 * KIB });
  bytes[0] = MARK;
  return bytes;
}

/** Only a binary value is decoded as a view of its input, so other input needs no copy. */
function unpackLent(bytes: Uint8Array): unknown {
  return unpack(BINARY_MARKS.some((mark) => bytes.includes(mark)) ? copyBytes(bytes) : bytes);
}
