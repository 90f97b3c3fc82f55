/*
 * Sorts rows by key, four bytes at a time.
 *
 * One word of each key is copied into an array and radix-sorted there, which needs no comparisons and stays in the processor's cache.
 * Rows with equal words are then sorted by their next word. A prefix that the keys share costs one access per word and row, wherever it
 * ends: URLs of several sites sort like random keys.
 */

/** The keys of the rows that are sorted. */
export interface RowKeys {
  /** Compares two rows by key. For equal keys, the newer row comes first. */
  compare(a: number, b: number): number;
  /** Four bytes of a key, big-endian, with zeros behind its end. `offset` is a multiple of 4. */
  wordAt(row: number, offset: number): number;
  /** Bytes in a key. */
  lengthAt(row: number): number;
}

/** Below this many rows, insertion sort beats four radix passes over 256 counters. */
const COUNTED_ROWS_MIN = 48;

/** The number of row accesses in one step of a sort: about half a millisecond. A pass over a longer group is one step. */
const LOOKS_PER_STEP = 16_384;

/** Rows `from` … `to`−1 in order. */
export function sortRows(keys: RowKeys, from: number, to: number): Uint32Array {
  const order = newestFirst(from, to);
  if (order.length < COUNTED_ROWS_MIN) return order.sort((a, b) => keys.compare(a, b));
  const steps = new RowSort(keys, order).steps();
  while (steps.next().done !== true);
  return order;
}

/** The first `count` rows in order. Awaits `pause` between steps, so that other events can run. */
export async function sortRowsInSteps(
  keys: RowKeys,
  count: number,
  pause: () => Promise<void>,
): Promise<Uint32Array> {
  const order = newestFirst(0, count);
  const steps = new RowSort(keys, order).steps();
  while (steps.next().done !== true) await pause();
  return order;
}

/** The row numbers in descending order. All passes are stable, so the versions of one key stay newest first. */
function newestFirst(from: number, to: number): Uint32Array {
  const order = new Uint32Array(to - from);
  for (let index = 0; index < order.length; index += 1) order[index] = to - 1 - index;
  return order;
}

/** A slice `start` … `end`−1 of the rows being sorted, whose keys are equal up to byte `offset`. */
interface Group {
  readonly start: number;
  readonly end: number;
  readonly offset: number;
}

class RowSort {
  readonly #keys: RowKeys;
  readonly #order: Uint32Array;
  readonly #words: Uint32Array;
  readonly #nextOrder: Uint32Array;
  readonly #nextWords: Uint32Array;
  readonly #starts: Uint32Array = new Uint32Array(257);
  #lookCount = 0;

  constructor(keys: RowKeys, order: Uint32Array) {
    this.#keys = keys;
    this.#order = order;
    this.#words = new Uint32Array(order.length);
    this.#nextOrder = new Uint32Array(order.length);
    this.#nextWords = new Uint32Array(order.length);
  }

  *steps(): Generator<void, void, void> {
    const groups: Group[] = [{ start: 0, end: this.#order.length, offset: 0 }];
    for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
      const { start, end, offset } = group;
      const hasEnded = this.#hasEnded(start, end, offset);
      const differingBits = this.#loadWords(start, end, hasEnded ? undefined : offset);
      if (this.#endsStep(group)) yield;
      const isSmall = end - start < COUNTED_ROWS_MIN;
      if (isSmall) this.#insertEach(start, end);
      for (let shift = 0; shift < 32; shift += 8) {
        if (isSmall || ((differingBits >>> shift) & 0xff) === 0) continue;
        this.#countByte(start, end, shift);
        if (this.#endsStep(group)) yield;
      }
      if (!hasEnded) this.#addTies(group, groups);
    }
  }

  #endsStep({ start, end }: Group): boolean {
    this.#lookCount += end - start;
    if (this.#lookCount < LOOKS_PER_STEP) return false;
    this.#lookCount = 0;
    return true;
  }

  #addTies({ start, end, offset }: Group, groups: Group[]): void {
    const words = this.#words;
    for (let first = start, index = start + 1; index <= end; index += 1) {
      if (index < end && words[index] === words[first]) continue;
      if (index - first > 1) groups.push({ start: first, end: index, offset: offset + 4 });
      first = index;
    }
  }

  #hasEnded(start: number, end: number, offset: number): boolean {
    for (let index = start; index < end; index += 1)
      if (this.#keys.lengthAt(this.#order[index] as number) > offset) return false;
    return true;
  }

  /**
   * Returns the bits in which the words differ. Without an offset the words are the lengths, which order keys that differ only in
   * trailing zeros.
   */
  #loadWords(start: number, end: number, offset: number | undefined): number {
    const keys = this.#keys;
    const words = this.#words;
    let differingBits = 0;
    for (let index = start; index < end; index += 1) {
      const row = this.#order[index] as number;
      const word = offset === undefined ? keys.lengthAt(row) : keys.wordAt(row, offset);
      words[index] = word;
      differingBits |= word ^ (words[start] as number);
    }
    return differingBits;
  }

  #insertEach(start: number, end: number): void {
    const order = this.#order;
    const words = this.#words;
    for (let index = start + 1; index < end; index += 1) {
      const word = words[index] as number;
      const row = order[index] as number;
      let place = index;
      for (; place > start && (words[place - 1] as number) > word; place -= 1) {
        words[place] = words[place - 1] as number;
        order[place] = order[place - 1] as number;
      }
      words[place] = word;
      order[place] = row;
    }
  }

  #countByte(start: number, end: number, shift: number): void {
    const words = this.#words;
    const starts = this.#starts.fill(0);
    starts[0] = start;
    for (let index = start; index < end; index += 1) {
      const next = (((words[index] as number) >>> shift) & 0xff) + 1;
      starts[next] = (starts[next] as number) + 1;
    }
    for (let byte = 0; byte < 256; byte += 1)
      starts[byte + 1] = (starts[byte + 1] as number) + (starts[byte] as number);
    for (let index = start; index < end; index += 1) {
      const word = words[index] as number;
      const byte = (word >>> shift) & 0xff;
      const place = starts[byte] as number;
      starts[byte] = place + 1;
      this.#nextWords[place] = word;
      this.#nextOrder[place] = this.#order[index] as number;
    }
    words.set(this.#nextWords.subarray(start, end), start);
    this.#order.set(this.#nextOrder.subarray(start, end), start);
  }
}
