/*
 * Detects repeated keys. Stores 8 bytes for each key instead of the key, because a large import has millions of them.
 *
 * Two different keys are taken for one with a probability of 2^-64 a pair, one in two million for eight million keys.
 */
import { hash128 } from "@holdfast/wire-format/internal";

const SLOTS_MIN = 4096;

/** 128 MiB, three quarters full at most: room for 12 million keys. */
const SLOTS_MAX: number = 2 ** 24;

/** The keys seen so far. */
export class KeyTally {
  /** Two words a slot; both are 0 where there is none. */
  #hashes: Uint32Array = new Uint32Array(2 * SLOTS_MIN);
  #count = 0;
  #isWhole = true;

  /** False after an overflow. From then on, new keys are not remembered. */
  get isWhole(): boolean {
    return this.#isWhole;
  }

  has(key: Uint8Array): boolean {
    return this.#hashes[this.#slotOf(...hashOf(key))] !== 0;
  }

  /** Remembers a key; true if it came before. */
  add(key: Uint8Array): boolean {
    const [high, low] = hashOf(key);
    const slot = this.#slotOf(high, low);
    if (this.#hashes[slot] !== 0) return true;
    if (this.#count >= 0.75 * (this.#hashes.length / 2)) {
      if (this.#hashes.length >= 2 * SLOTS_MAX) {
        this.#isWhole = false;
        return false;
      }
      this.#grow();
      return this.add(key);
    }
    this.#hashes[slot] = high;
    this.#hashes[slot + 1] = low;
    this.#count += 1;
    return false;
  }

  /** Where a hash is, or would be. */
  #slotOf(high: number, low: number): number {
    const mask = this.#hashes.length - 1;
    let slot = (2 * low) & mask;
    while (this.#hashes[slot] !== 0 && !(this.#hashes[slot] === high && this.#hashes[slot + 1] === low))
      slot = (slot + 2) & mask;
    return slot;
  }

  #grow(): void {
    const old = this.#hashes;
    this.#hashes = new Uint32Array(2 * old.length);
    for (let at = 0; at < old.length; at += 2) {
      const [high, low] = [old[at] ?? 0, old[at + 1] ?? 0];
      if (high !== 0) this.#hashes.set([high, low], this.#slotOf(high, low));
    }
  }
}

function hashOf(key: Uint8Array): [high: number, low: number] {
  const hash = new Uint32Array(hash128(key).slice(0, 8).buffer);
  // Zeros mean that a slot is free.
  return [(hash[0] ?? 0) || 1, hash[1] ?? 0];
}
