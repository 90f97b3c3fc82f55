/* Tells which record has a unique entry. It keeps only fingerprints of both, so that a rehearsal can look for duplicates among millions. */
import { randomInt } from "node:crypto";

const FIRST_SLOTS_COUNT = 1024;

/** A slot has two fingerprints of an entry, and that of its owner's key. */
const SLOT_LENGTH = 3;

/** An entry has 106 bits, so two different ones are never taken for the same. */
export class Fingerprints {
  readonly #seeds = [randomInt(2 ** 32), randomInt(2 ** 32)] as const;
  /** An open hash table, which is at most three quarters full. Zero marks a free slot. */
  #slots = new Float64Array(SLOT_LENGTH * FIRST_SLOTS_COUNT);
  #count = 0;

  /** The fingerprint of a record's key. */
  ofKey(key: string): number {
    return printOf(key, this.#seeds[0]);
  }

  /** The fingerprint of the key that has this entry, if one has. Otherwise `key` gets the entry, if it is given. */
  ownerOf(entry: string, key?: string): number | undefined {
    const [one, other] = [printOf(entry, this.#seeds[0]), printOf(entry, this.#seeds[1])];
    const at = this.#placeOf(one, other);
    if (this.#slots[at] !== 0) return this.#slots[at + 2];
    if (key === undefined) return undefined;
    this.#slots.set([one, other, this.ofKey(key)], at);
    if (4 * SLOT_LENGTH * (this.#count += 1) > 3 * this.#slots.length) this.#grow();
    return undefined;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Float64Array(2 * old.length);
    for (let at = 0; at < old.length; at += SLOT_LENGTH)
      if (old[at] !== 0)
        this.#slots.set(old.subarray(at, at + SLOT_LENGTH), this.#placeOf(old[at] ?? 0, old[at + 1] ?? 0));
  }

  #placeOf(one: number, other: number): number {
    const slots = this.#slots;
    let at = SLOT_LENGTH * (one & (slots.length / SLOT_LENGTH - 1));
    while (slots[at] !== 0 && (slots[at] !== one || slots[at + 1] !== other))
      at = (at + SLOT_LENGTH) % slots.length;
    return at;
  }
}

/** A hash of the platform would take longer to call than this takes for a short text. */
function printOf(text: string, seed: number): number {
  let low = seed | 0;
  let high = ~seed;
  for (let at = 0; at < text.length; at += 1) {
    low = mixed(low ^ text.charCodeAt(at));
    high = mixed(high + low);
  }
  return (high >>> 11) * 2 ** 32 + (mixed(low ^ high) >>> 0) || 1;
}

function mixed(word: number): number {
  const product = Math.imul(word ^ (word >>> 16), 0x9e37_79b1);
  return product ^ (product >>> 15);
}
