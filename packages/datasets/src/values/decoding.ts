/* Turns the bytes that a port returns into the keys and values of a program. Each function throws {@link DecodingError}. */
import { copyBytes, hasCode, utf8 } from "@holdfast/environment/internal";
import {
  type Bytes,
  DecodedWatcher,
  type Entry,
  shownKey,
  type Watcher,
  type WatchEvent,
} from "@holdfast/item-store/internal";
import type { EncodedEntry } from "./item-types.ts";
import { type Codec, DecodingError } from "./codecs.ts";

type Value = Uint8Array | undefined;

/** Decodes a value that the codec may keep. */
export function decodeValue<T>(codec: Codec<T>, key: Bytes, value: Value): T | undefined {
  try {
    return value && codec.decode(value);
  } catch (cause) {
    // A handle may learn only now that its dataset has another encoding. Its later calls get the same refusal.
    if (hasCode(cause, "mistake.encoding")) throw cause;
    throw new DecodingError("value", shownKey(key), { cause });
  }
}

export function decodeValues<T>(
  codec: Codec<T>,
  keys: readonly Bytes[],
  values: readonly Value[],
): (T | undefined)[] {
  return values.map((value, index) => decodeValue(codec, keys[index] ?? "", value));
}

/**
 * Decodes a value whose bytes belong to a cache. They are copied first, unless the codec declares that it only borrows
 * them.
 */
export function decodeLent<T>(codec: Codec<T>, key: Bytes, value: Value): T | undefined {
  return decodeValue(codec, key, codec.isBorrowing === true ? value : value && copyBytes(value));
}

/** Decodes an entry whose value belongs to a cache. */
export function decodeEntry<T>(codec: Codec<T>, entry: Entry): EncodedEntry<T> {
  // The cast is safe: only a missing value decodes to undefined, and a scanned entry always has one.
  const [key, value] = [decodeKey(entry.key), decodeLent(codec, entry.key, entry.value) as T];
  // An entry without a lifetime is built as a literal, because a spread is several times as slow.
  return entry.expiresAtMs === undefined && entry.ephemeral === undefined
    ? { key, value }
    : { ...entry, key, value };
}

/** @param settled - Resolves when a value may be decoded. Undefined if it may now. */
export function decodeWatcher<T>(
  codec: Codec<T>,
  watcher: Watcher,
  settled?: () => Promise<void> | undefined,
): Watcher<WatchEvent<string, T>> {
  return new DecodedWatcher(
    watcher,
    ({ key, value, position }) => ({
      key: decodeKey(key),
      value: decodeValue(codec, key, value),
      position,
    }),
    settled,
  );
}

export function decodeKey(key: Uint8Array): string {
  let bits = 0;
  for (let index = 0; index < key.length; index += 1) bits |= key[index] as number;
  // ASCII is decoded directly, because a decoder would first move a short key out of V8's heap. `apply` takes any
  // array-like of numbers.
  if (bits < 0x80) return String.fromCharCode.apply(undefined, key as unknown as number[]);
  try {
    return utf8.decode(key);
  } catch (cause) {
    throw new DecodingError("key", shownKey(key), { cause });
  }
}
