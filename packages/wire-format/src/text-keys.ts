/*
 * Keys of any text or bytes, which sort as those bytes do.
 *
 *   OFFSET  SIZE  MEANING
 *        0    31  the first 31 bytes, then zeros
 *       31     1  the number of bytes; `LONG_KEY_MARK` if there are more than 31
 *       32     …  the rest of a longer one
 */
import { utf8 } from "@holdfast/environment";
import { checkBytes, checkText, outOfRange } from "@holdfast/environment/stable";
import { checkKey, type Key, KEY_BYTES, KEY_TAIL_BYTES_MAX, LONG_KEY_MARK } from "./key.ts";

const HEAD_BYTES = KEY_BYTES - 1;

/**
 * The key for a text or for bytes. Keys have the order of these bytes, and a text counts as UTF-8.
 *
 * @throws RangeError for more than 1,034 bytes.
 */
export function toKey(value: string | Uint8Array): Key {
  if (typeof value === "string") checkText("value", value);
  else checkBytes("value", value, "a string or a Uint8Array");
  const bytes = typeof value === "string" ? utf8.encode(value) : value;
  const tail = bytes.subarray(HEAD_BYTES);
  if (tail.length > KEY_TAIL_BYTES_MAX)
    throw outOfRange("value", `at most ${HEAD_BYTES + KEY_TAIL_BYTES_MAX} bytes`, bytes.length);
  const key = new Uint8Array(KEY_BYTES + tail.length);
  key.set(bytes.subarray(0, HEAD_BYTES));
  key[HEAD_BYTES] = tail.length > 0 ? LONG_KEY_MARK : bytes.length;
  key.set(tail, KEY_BYTES);
  return key;
}

/**
 * The bytes from which {@link toKey} has made a key.
 *
 * @throws RangeError for a key of another origin.
 */
export function fromKey(key: Key): Uint8Array {
  checkKey("key", key);
  const tail = key.subarray(KEY_BYTES);
  const headBytes = tail.length > 0 ? HEAD_BYTES : (key[HEAD_BYTES] ?? 0);
  if (headBytes > HEAD_BYTES || key.subarray(headBytes, HEAD_BYTES).some((byte) => byte !== 0))
    throw new RangeError("the key was not made by toKey");
  const bytes = new Uint8Array(headBytes + tail.length);
  bytes.set(key.subarray(0, headBytes));
  bytes.set(tail, headBytes);
  return bytes;
}
