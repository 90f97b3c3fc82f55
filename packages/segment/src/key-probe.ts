/*
 * Keys as eight big-endian words, so that a comparison is mostly one comparison of two numbers. The tails of long keys are looked at only
 * when their heads are equal.
 */
import type { Key } from "@holdfast/wire-format";
import { KEY_BYTES, KEY_BYTES_MAX, checkKey } from "@holdfast/wire-format/stable";

/** A key prepared for lookups in many segments, with its words and its hash. It can be reused, because no lookup retains it. */
export class KeyProbe {
  /** {@link hashKey} of the key. */
  hash = 0;
  /** The number of bytes of the key after the first 32. */
  tailLength = 0;
  /** A view that starts with the key's bytes. */
  view: DataView = new DataView(new ArrayBuffer(KEY_BYTES));
  #bytes: Uint8Array = new Uint8Array(this.view.buffer);

  constructor(key?: Key) {
    if (key !== undefined) this.set(key);
  }

  /** The key as bytes; the next {@link set} overwrites them. */
  get key(): Key {
    return this.#bytes.subarray(0, KEY_BYTES + this.tailLength);
  }

  /** Replaces the key with a copy of `key`. */
  set(key: Key): this {
    checkKey("key", key);
    return this.setChecked(key);
  }

  /** Like {@link set}, for a key that is known to be valid. */
  setChecked(key: Key): this {
    const { view, tailLength } = this.setBound(key);
    this.hash = hashKey(view, 0, view, KEY_BYTES, tailLength);
    return this;
  }

  /** Like {@link set}, for a validated key that is only compared. {@link hash} is not updated. */
  setBound(key: Key): this {
    if (key.length > this.#bytes.length) this.#grow();
    this.#bytes.set(key);
    this.tailLength = key.length - KEY_BYTES;
    return this;
  }

  #grow(): void {
    this.#bytes = new Uint8Array(KEY_BYTES_MAX);
    this.view = new DataView(this.#bytes.buffer);
  }
}

/** Order of two heads of keys, negative, zero or positive; bytes before `from`, a multiple of 4, are known to be equal. */
export function compareKeysAt(
  a: DataView,
  aOffset: number,
  b: DataView,
  bOffset: number,
  from: number,
): number {
  for (let at = from; at < KEY_BYTES; at += 4) {
    const left = a.getUint32(aOffset + at);
    const right = b.getUint32(bOffset + at);
    if (left !== right) return left - right;
  }
  return 0;
}

/** Order of two runs of bytes, such as the tails of keys with equal heads. The shorter is first if it starts the other. */
export function compareTailsAt(
  a: DataView,
  aOffset: number,
  aLength: number,
  b: DataView,
  bOffset: number,
  bLength: number,
): number {
  const length = Math.min(aLength, bLength);
  let at = 0;
  while (at + 4 <= length && a.getInt32(aOffset + at, true) === b.getInt32(bOffset + at, true)) at += 4;
  for (; at < length; at += 1) {
    const difference = a.getUint8(aOffset + at) - b.getUint8(bOffset + at);
    if (difference !== 0) return difference;
  }
  return aLength - bLength;
}

/** Copies bytes without making a view, which is faster for short runs. */
export function copyWords(source: DataView, from: number, target: DataView, to: number, count: number): void {
  let at = 0;
  for (const whole = count - 3; at < whole; at += 4)
    target.setInt32(to + at, source.getInt32(from + at, true), true);
  for (; at < count; at += 1) target.setUint8(to + at, source.getUint8(from + at));
}

/** Bytes at the front, a multiple of 4 and at most 28, in which two keys agree. */
export function sharedPrefixAt(a: DataView, aOffset: number, b: DataView, bOffset: number): number {
  let at = 0;
  while (at < KEY_BYTES - 4 && a.getUint32(aOffset + at) === b.getUint32(bOffset + at)) at += 4;
  return at;
}

/** 32-bit hash of a head and its tail: multiply and fold per word, finished as in MurmurHash3 (Appleby). */
export function hashKey(
  view: DataView,
  offset: number,
  tails: DataView,
  tailOffset: number,
  tailLength: number,
): number {
  let hash = 0x9747b28c ^ tailLength;
  for (let at = 0; at < KEY_BYTES; at += 4) hash = fold(hash, view.getInt32(offset + at));
  let at = 0;
  for (; at + 4 <= tailLength; at += 4) hash = fold(hash, tails.getInt32(tailOffset + at));
  for (; at < tailLength; at += 1) hash = fold(hash, tails.getUint8(tailOffset + at));
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

function fold(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x9e3779b1);
  return product ^ (product >>> 15);
}
