/* Users' keys as text, so that a cached value is found before its key is encoded. */
import { KEY_BYTES, type Key } from "@holdfast/wire-format/internal";
import type { CachedRange } from "./lock-ranges.ts";
import { USER_KEY_OFFSET, userKeyLength } from "./user-key.ts";

/** The longest key that is cached by its text. Longer ones would use up the heap budget with few items. */
const TEXT_LENGTH_MAX = 256;

/** Characters below this code are encoded as a single identical byte in UTF-8. */
export const ASCII_END = 0x80;

const LENGTH_OFFSET = KEY_BYTES - 1;

/** Scratch arrays for character codes, one per key length. Their content is not kept between calls. */
const CODES: number[][] = [];

/**
 * The text by which the item of `key`, which lies in `range`, may be cached; undefined unless the user's key is short ASCII text. The string is
 * new, whereas a user's string may be a slice that keeps a much longer one alive.
 */
export function textIn({ texts }: CachedRange, key: Key): string | undefined {
  if (texts === undefined) return undefined;
  const length = userKeyLength(key);
  if (length > TEXT_LENGTH_MAX || (key.length === KEY_BYTES && USER_KEY_OFFSET + length > LENGTH_OFFSET))
    return undefined;
  const codes = (CODES[length] ??= Array.from({ length }, () => 0));
  let bits = 0;
  let place = USER_KEY_OFFSET;
  for (let index = 0; index < length; index += 1, place += 1) {
    if (place === LENGTH_OFFSET) place += 1;
    bits |= codes[index] = key[place] as number;
  }
  for (; place < LENGTH_OFFSET; place += 1) if (key[place] !== 0) return undefined;
  return bits < ASCII_END ? String.fromCharCode.apply(undefined, codes) : undefined;
}
