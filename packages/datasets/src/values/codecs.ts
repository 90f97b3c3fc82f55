/*
 * The encodings of values.
 */
import {
  checkText,
  firstCause,
  HoldfastError,
  objectWith,
  outOfRange,
  utf8,
  wrongType,
} from "@holdfast/environment/internal";
import type { Bytes } from "@holdfast/item-store/internal";
import { encodeUserJson, parseJson } from "./json.ts";
import { checkAwaited } from "./slips.ts";

/** Turns values into bytes and back. */
export interface Codec<T> {
  encode(value: T): Bytes;
  /** Decodes a value. It may keep a reference to `bytes`, unless {@link isBorrowing} is true. */
  decode(bytes: Uint8Array): T;
  /** True if `decode` neither keeps nor changes the bytes. That saves a copy of each value. */
  readonly isBorrowing?: boolean | undefined;
}

/** A built-in encoding, or a codec. */
export type Encoding<T> = "structured" | "json" | "text" | "bytes" | Codec<T>;

/** An item does not have the encoding with which it was read. */
export class DecodingError extends HoldfastError<"ERR_HOLDFAST_DECODING", { readonly key: string }> {
  static override readonly name: string = "DecodingError";

  constructor(part: "key" | "value", key: string, options?: ErrorOptions) {
    const what =
      part === "key"
        ? `the key ${key} is not valid UTF-8`
        : `the value of ${key} cannot be decoded${firstCause(options?.cause)}`;
    super("ERR_HOLDFAST_DECODING", "usage", `${what}; read it as bytes`, { key }, options);
  }
}

const TEXT: Codec<unknown> = {
  encode(value) {
    checkText("value", value);
    return value;
  },
  decode: (bytes) => utf8.decode(bytes),
  isBorrowing: true,
};

const JSON_TEXT: Codec<unknown> = {
  encode: (value) => encodeUserJson("value", value),
  decode: parseJson,
  isBorrowing: true,
};

/** The codec of an encoding. The others need Node.js, so the handles of programs pass their codecs. */
export function codecOf<T>(encoding: Encoding<T>): Codec<T> {
  // The casts trust the value type that the caller has declared.
  if (encoding === "text") return TEXT as Codec<T>;
  if (encoding === "json") return JSON_TEXT as Codec<T>;
  if (typeof encoding === "string") throw outOfRange("encoding", '"text", "json" or a codec', encoding);
  objectWith("encode", "decode")("encoding", encoding);
  return encoding;
}

/** The bytes of a value. @throws TypeError if the codec gives none. */
export function encodeWith<T>(codec: Codec<T>, value: T): Bytes {
  checkAwaited("value", value);
  const bytes: Bytes | undefined = codec.encode(value);
  // Undefined is rejected, because a batch would treat it as a deletion.
  if (bytes === undefined) throw wrongType("the result of encode", "a string or a Uint8Array", bytes);
  return bytes;
}
