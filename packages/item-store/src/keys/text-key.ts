/* Users' keys as text, so that a cached value is found before its key is encoded. */
import { checkText } from "@holdfast/environment/internal";
import { KEY_BYTES, type Key } from "@holdfast/wire-format/internal";
import { type DatasetKeys, USER_KEY_OFFSET, userKeyLength } from "./user-key.ts";

/** No text of this length is too long for a key. */
const TEXT_LENGTH_MAX = 256;

const ASCII_END = 0x80;
const LENGTH_OFFSET = KEY_BYTES - 1;

/** An array for the characters of each length of key. Never used across a call. */
const CODES: number[][] = [];

/** The key of a read, encoded or not. */
export type SoughtKey = Key | TextKey;

/** A valid key that begins with an ASCII character. */
export class TextKey {
  readonly keys: DatasetKeys;
  readonly text: string;
  #key: Key | undefined;

  private constructor(keys: DatasetKeys, text: string) {
    this.keys = keys;
    this.text = text;
  }

  /** Checks a user's key like {@link DatasetKeys.key}, but leaves usual text as it is. */
  static of(keys: DatasetKeys, userKey: Uint8Array | string): SoughtKey {
    const isUsual =
      typeof userKey === "string" && userKey.length <= TEXT_LENGTH_MAX && userKey.charCodeAt(0) < ASCII_END;
    if (!isUsual) return keys.key(userKey);
    checkText("key", userKey);
    return new TextKey(keys, userKey);
  }

  get key(): Key {
    return (this.#key ??= this.keys.key(this.text));
  }
}

/** The key in bytes. */
export function encoded(sought: SoughtKey): Key {
  return sought instanceof TextKey ? sought.key : sought;
}

/**
 * The ASCII text that has this key, which lies among the keys of users; undefined if there is none. The string is new, whereas a user's
 * string may be a slice that keeps a much longer one alive.
 */
export function asciiOf(key: Key): string | undefined {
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
