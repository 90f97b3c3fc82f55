/*
 * The encoding "structured": values that JSON cannot hold (docs/internals/formats/datasets.md).
 *
 * A value is the byte 0xc1 and MessagePack. Neither MessagePack nor UTF-8 uses that byte, so anything else is read as JSON. A dataset can
 * therefore change from "json" to this encoding, and counters and the values that commands write stay readable.
 */
import { Buffer } from "node:buffer";
import { type Codec, parseJson } from "@holdfast/item-store/internal";
import { encode, ExtData } from "@msgpack/msgpack";
import { Type } from "./extensions.ts";
import { Packing } from "./packing.ts";
import { unpack } from "./unpack.ts";

/** The first byte of a value that is not JSON. */
export const MARK = 0xc1;

/** The codec. `encode` throws a TypeError that names the field for what it cannot hold. An instance of a class comes back as a plain object. */
export const STRUCTURED: Codec<unknown> = {
  encode(value) {
    const packable = new Packing().packable(value);
    if (packable instanceof ExtData && packable.type === Type.undefined)
      throw new TypeError("value must not be undefined: delete the key instead");
    // `increment` counts in decimal text.
    if (Number.isSafeInteger(packable)) return JSON.stringify(packable);
    return Buffer.concat([Uint8Array.of(MARK), encode(packable)]);
  },
  decode: (bytes) => (bytes[0] === MARK ? unpack(bytes.subarray(1)) : parseJson(bytes)),
};
