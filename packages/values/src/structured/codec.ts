/*
 * The encoding "structured", which is the default of items and the encoding of records (docs/internals/formats/datasets.md).
 *
 * A value is JSON wherever that loses nothing, so counters, commands and handles with "json" read it. Any other value is a mark and
 * MessagePack.
 */
import { KIB, seal } from "@holdfast/environment/internal";
import type { Bytes } from "@holdfast/item-store/internal";
import { type Codec, parseJson } from "@holdfast/datasets/internal";
import { type FormatState, PRESENT_FORMAT } from "../format.ts";
import { type Copy, copyOf } from "./copy.ts";
import { MARK } from "./extensions.ts";
import { pack } from "./pack.ts";
import { isPlainJson } from "./plain-json.ts";
import { unpack } from "./unpack.ts";

/** A longer record is not stored as JSON, whose escapes and digits could take it beyond the limit for values. */
const JSON_LENGTH_MAX = 128 * KIB;

/** A record is stored as JSON only if that takes at most this many times the bytes of MessagePack. */
const JSON_GROWTH_MAX = 1.3;

/** The codec for a volume. `encode` throws what {@link copyOf} does. An instance of a class comes back as a plain object. */
export function structuredFor(format: FormatState): Codec<unknown> {
  const options = { format, isPassing: true };
  return {
    encode(value) {
      if (isPlainJson(value)) return JSON.stringify(value);
      const copy = copyOf(value, options);
      return jsonOf(copy) ?? pack(copy);
    },
    decode: (bytes) => (bytes[0] === MARK ? unpack(bytes) : parseJson(bytes)),
    isBorrowing: true,
  };
}

/** The codec in the format of this release. */
export const STRUCTURED: Codec<unknown> = structuredFor(PRESENT_FORMAT);

/** The stored form of a record. No command counts in it, so MessagePack is also taken where JSON would be much longer, or slower. */
export function encodeRecord(copy: Copy): Bytes {
  const { leastBytes, packedBytes, longTextBytes } = copy;
  const isMostlyLongText = 32 * (leastBytes - longTextBytes) < longTextBytes;
  const text = isMostlyLongText || leastBytes > JSON_LENGTH_MAX ? undefined : jsonOf(copy);
  // Both lengths count a character as one byte. UTF-8 would add the same to both, which only lowers their ratio.
  const lengthMax = Math.min(JSON_LENGTH_MAX, JSON_GROWTH_MAX * (1 + packedBytes));
  return text !== undefined && text.length <= lengthMax ? text : seal(pack(copy));
}

/** Undefined if JSON would change the value, or call a `toJSON` that the program has added to all arrays or objects. */
function jsonOf({ value, isJson }: Copy): string | undefined {
  return isJson && !("toJSON" in Array.prototype) ? JSON.stringify(value) : undefined;
}
