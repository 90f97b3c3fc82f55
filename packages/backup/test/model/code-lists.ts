/** What takes the codes of a state. Each has 16 bits. */
export interface Codes {
  push(code: number): unknown;
}

/** The longest list, with the place of its length. */
const MAX_LENGTH = 256;

/**
 * An exact set of lists of codes. It lies in two typed arrays: millions of strings in a `Set` would keep the garbage collector busier
 * than the search.
 */
export class CodeLists implements Codes {
  size = 0;
  /** Each list behind its length, and then the open one. Place 0 is unused. */
  #codes = new Uint16Array(4 * MAX_LENGTH);
  #start = 1;
  #end = 2;
  /** Pairs of a hash and the start of its list, with linear probing. A free pair has the start 0. */
  #slots = new Int32Array(16);

  /** Appends to the open list. */
  push(code: number): void {
    this.#codes[this.#end++] = code;
  }

  /** Adds the open list, and opens another one. True if the set did not have it. */
  add(): boolean {
    const [codes, slots, start, end] = [this.#codes, this.#slots, this.#start, this.#end];
    if (end - start > MAX_LENGTH) throw new RangeError(`a list has ${end - start - 1} codes`);
    codes[start] = end - start;
    let hash = 0;
    for (let at = start; at < end; at += 1) {
      hash = Math.imul(hash ^ (codes[at] ?? 0), 0x9e3779b1);
      hash ^= hash >>> 15;
    }
    const mask = slots.length - 2;
    let slot = hash & mask;
    for (; slots[slot + 1] !== 0; slot = (slot + 2) & mask)
      if (slots[slot] === hash && this.#isOpenList(slots[slot + 1] ?? 0)) {
        this.#end = start + 1;
        return false;
      }
    slots[slot] = hash;
    slots[slot + 1] = start;
    this.size += 1;
    this.#start = end;
    this.#end = end + 1;
    if (end + MAX_LENGTH > codes.length) {
      this.#codes = new Uint16Array(2 * codes.length);
      this.#codes.set(codes);
    }
    if (4 * this.size > slots.length) this.#slots = doubled(slots);
    return true;
  }

  #isOpenList(other: number): boolean {
    const codes = this.#codes;
    for (let at = this.#start, theirs = other; at < this.#end; at += 1, theirs += 1)
      if (codes[at] !== codes[theirs]) return false;
    return true;
  }
}

function doubled(old: Int32Array): Int32Array<ArrayBuffer> {
  const slots = new Int32Array(2 * old.length);
  const mask = slots.length - 2;
  for (let from = 0; from < old.length; from += 2) {
    const hash = old[from] ?? 0;
    const start = old[from + 1] ?? 0;
    if (start === 0) continue;
    let slot = hash & mask;
    while (slots[slot + 1] !== 0) slot = (slot + 2) & mask;
    slots[slot] = hash;
    slots[slot + 1] = start;
  }
  return slots;
}
