/* A set of texts that keeps only eight bytes of each, so that a rehearsal can look for duplicates among millions. */
import { randomInt } from "node:crypto";

const FIRST_SLOTS_COUNT = 1024;

/** Two texts may have the same fingerprint, about once in 2^53 pairs. So a text that it finds must be confirmed. */
export class Fingerprints {
  readonly #seed = randomInt(2 ** 32);
  /** An open hash table, which is at most half full. Zero marks a free slot. */
  #slots = new Float64Array(FIRST_SLOTS_COUNT);
  #count = 0;

  mayHave(text: string): boolean {
    return this.#slots[this.#slotOf(this.#printOf(text))] !== 0;
  }

  /** False if the set may have had the text already. */
  add(text: string): boolean {
    const print = this.#printOf(text);
    const slot = this.#slotOf(print);
    if (this.#slots[slot] !== 0) return false;
    this.#slots[slot] = print;
    if (2 * (this.#count += 1) > this.#slots.length) {
      const old = this.#slots;
      this.#slots = new Float64Array(2 * old.length);
      for (const each of old) if (each !== 0) this.#slots[this.#slotOf(each)] = each;
    }
    return true;
  }

  #slotOf(print: number): number {
    const mask = this.#slots.length - 1;
    let slot = print & mask;
    while (this.#slots[slot] !== 0 && this.#slots[slot] !== print) slot = (slot + 1) & mask;
    return slot;
  }

  /** A hash of the platform would take longer to call than this takes for a short text. */
  #printOf(text: string): number {
    let [low, high] = [this.#seed | 0, ~this.#seed];
    for (let at = 0; at < text.length; at += 1) {
      low = mixed(low ^ text.charCodeAt(at));
      high = mixed(high + low);
    }
    return (high >>> 11) * 2 ** 32 + (mixed(low ^ high) >>> 0) || 1;
  }
}

function mixed(word: number): number {
  const product = Math.imul(word ^ (word >>> 16), 0x9e37_79b1);
  return product ^ (product >>> 15);
}
