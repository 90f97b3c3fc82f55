/*
 * Converts between the keys and values of Level and those of a dataset.
 *
 * Level has the empty key, and a dataset has not. So a key of zero bytes only, the empty one included, is stored with one more zero.
 * These keys sort before all others, so the order stays, and every other key is stored as it is.
 */
import { utf8 } from "@holdfast/environment";
import type { Bytes, Change } from "@holdfast/item-store";

/** How abstract-level wants a key or a value. */
export type Format = "utf8" | "buffer" | "view";

/** Bytes in the longest key of a dataset. */
export const KEY_BYTES_MAX = 1024;

/** About what an item takes beside its key and value. */
const ITEM_OVERHEAD_BYTES = 48;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** The dataset's key for a key of Level. Bytes are copied, and half a surrogate pair becomes U+FFFD, as in classic-level. */
export function storedKey(key: Bytes): Bytes {
  if (typeof key === "string" && key.charCodeAt(0) > 0) return key.toWellFormed();
  const bytes = bufferOf(key);
  return isZeros(bytes) ? Buffer.alloc(bytes.length + 1) : bytes;
}

/** A copy of bytes, or the UTF-8 of a text. */
export function bufferOf(data: Bytes): Buffer {
  return Buffer.from(typeof data === "string" ? utf8.encode(data) : data);
}

/** Shorter values take no more memory than their operations. */
const SHARED_LENGTH_MIN = 1024;

/** Copies the values of one batch. A long value that it repeats is copied once, so a batch far above the limit takes little memory until it is refused. */
export function batchCopier(): (data: Bytes) => Buffer {
  const copies = new Map<Uint8Array | number, { readonly data: Bytes; readonly copy: Buffer }>();
  return (data) => {
    if (data.length < SHARED_LENGTH_MIN) return bufferOf(data);
    // Only the last text of each length is kept. V8 hashes a long text by its length, so a map would compare them all.
    const name = typeof data === "string" ? data.length : data;
    const known = copies.get(name);
    const copy = known?.data === data ? known.copy : bufferOf(data);
    copies.set(name, { data, copy });
    return copy;
  };
}

/** The inverse of {@link storedKey}. */
export function levelKey(key: Uint8Array, format: Format): Bytes {
  return inFormat(isZeros(key) ? key.subarray(1) : key, format);
}

/** False for a key that is too long to be stored. */
export function canExist(key: Bytes): boolean {
  return key.length * 3 <= KEY_BYTES_MAX || Buffer.byteLength(key) <= KEY_BYTES_MAX;
}

/** A copy of bytes in a format. */
export function inFormat(bytes: Uint8Array, format: Format): Bytes {
  if (format === "utf8") return decoder.decode(bytes);
  return format === "buffer" ? Buffer.from(bytes) : new Uint8Array(bytes);
}

/** About how many bytes changes take on the volume. */
export function sizeOf(changes: readonly Change[]): number {
  return changes.reduce(
    (sum, { key, value }) => sum + ITEM_OVERHEAD_BYTES + key.length + (value?.length ?? 0),
    0,
  );
}

function isZeros(bytes: Uint8Array): boolean {
  for (let index = 0; index < bytes.length; index += 1) if (bytes[index] !== 0) return false;
  return true;
}
