/* The encodings that a program can name. */
import { types } from "node:util";
import { outOfRange, wrongType } from "@holdfast/environment/internal";
import { type Codec, codecOf, encodeUserJson, parseJson } from "@holdfast/datasets/internal";
import type { FormatState } from "../format.ts";
import { STRUCTURED, structuredFor } from "../structured/codec.ts";
import { MARK } from "../structured/extensions.ts";

/** How values are stored. */
export type ValueEncoding<T> = "json" | "structured" | "text" | "bytes" | Codec<T>;

const BYTES: Codec<Uint8Array> = {
  encode(value) {
    if (!types.isUint8Array(value)) throw wrongType("value", "a Uint8Array", value);
    return value;
  },
  decode: (bytes) => bytes,
};

const JSON_VALUES: Codec<unknown> = {
  encode: (value) => encodeUserJson("value", value),
  decode(bytes) {
    if (bytes[0] === MARK) throw new TypeError('it has types that only the encoding "structured" reads');
    return parseJson(bytes);
  },
  isBorrowing: true,
};

/** The codec of an encoding. A codec that writes to a volume needs its `format`. */
export function encodingOf<T>(encoding: ValueEncoding<T>, format?: FormatState): Codec<T> {
  // The casts rely on the caller, which declares the type of its items.
  if (encoding === "json") return JSON_VALUES as Codec<T>;
  if (encoding === "bytes") return BYTES as Codec<unknown> as Codec<T>;
  if (encoding === "structured")
    return (format === undefined ? STRUCTURED : structuredFor(format)) as Codec<T>;
  if (typeof encoding === "string" && encoding !== "text")
    throw outOfRange("encoding", '"structured", "json", "text", "bytes" or a codec', encoding);
  return codecOf(encoding);
}
