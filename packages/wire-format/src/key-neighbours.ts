/*
 * The neighbours of a key. Ranges include both ends, so "behind this key" is written as "from its neighbour on".
 */
import { KEY_BYTES, KEY_BYTES_MAX, type Key, LONG_KEY_MARK } from "./key.ts";

/** The next key in order, short or long, or undefined after the greatest. */
export function nextKey(key: Key): Key | undefined {
  if (key[KEY_BYTES - 1] !== LONG_KEY_MARK) return stepped(key, 1);
  if (key.length < KEY_BYTES_MAX) return extended(key, key.length + 1, 0);
  // The mark ends this search at the latest.
  let length = key.length;
  while (key[length - 1] === 0xff) length -= 1;
  return stepped(key.subarray(0, length), 1);
}

/** The previous key in order, short or long, or undefined before the smallest. */
export function previousKey(key: Key): Key | undefined {
  if (key.length > KEY_BYTES && key.at(-1) === 0) return new Uint8Array(key.subarray(0, -1));
  const previous = stepped(key, -1);
  return previous?.[KEY_BYTES - 1] === LONG_KEY_MARK ? extended(previous, KEY_BYTES_MAX, 0xff) : previous;
}

/** As {@link nextKey}, but a short key gives the next short one, as the bounds of locks need. */
export function keyAfter(key: Key): Key | undefined {
  return key.length > KEY_BYTES ? nextKey(key) : stepped(key, 1);
}

/** As {@link previousKey}, but a short key gives the previous short one, as the bounds of locks need. */
export function keyBefore(key: Key): Key | undefined {
  return key.length > KEY_BYTES ? previousKey(key) : stepped(key, -1);
}

/** The bytes as a big-endian number, plus `step`; undefined if that does not fit. */
function stepped(bytes: Uint8Array, step: 1 | -1): Key | undefined {
  const result = new Uint8Array(bytes);
  for (let index = result.length - 1; index >= 0; index -= 1) {
    const value = (result[index] as number) + step;
    result[index] = value;
    if (value >= 0 && value <= 0xff) return result;
  }
  return undefined;
}

function extended(key: Key, lengthBytes: number, fill: number): Key {
  const result = new Uint8Array(lengthBytes).fill(fill);
  result.set(key);
  return result;
}
