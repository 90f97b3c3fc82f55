/*
 * What a dataset must hold, computed from a seed alone: four bytes for each item, whatever its size. The writer and the comparison each
 * have a model, so the comparison never reads the source.
 */
import { createCipheriv } from "node:crypto";
import { SeededRandom } from "@holdfast/memory-ports";

export const VALUE_BYTES = 4096;

const NOISE_BYTES = 1 << 20;
const NOISE = createCipheriv("aes-128-ctr", Buffer.alloc(16), Buffer.alloc(16)).update(
  Buffer.alloc(NOISE_BYTES + VALUE_BYTES),
);
/** A value begins with its index and its round, so no two values are equal. */
const LABEL_BYTES = 8;
const DELETED = -1;

/** An item or a deletion. */
export interface Item {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

/** Keys sort like their indexes. */
export function numberedKey(index: number): Buffer {
  const key = Buffer.allocUnsafe(4);
  key.writeUInt32BE(index);
  return key;
}

/** What decides the items of each round. */
export interface ModelOptions {
  readonly itemCount: number;
  readonly seed: number;
  /** The changes of a round fall within so many percent of the keys, from a random key on: 2 to 100. */
  readonly spreadPercent: number;
}

/** The items after some rounds of changes. */
export class ItemModel {
  round = 0;
  /** The round that wrote each item last. */
  readonly #rounds: Int32Array;
  readonly #random: SeededRandom;
  readonly #spreadCount: number;

  constructor({ itemCount, seed, spreadPercent }: ModelOptions) {
    this.#spreadCount = Math.ceil((itemCount * spreadPercent) / 100);
    this.#rounds = new Int32Array(itemCount);
    this.#random = new SeededRandom(seed);
  }

  /** Changes 1 % of the items, a tenth of them by deletion. Returns their indexes in order. */
  advance(): Uint32Array {
    this.round += 1;
    const changed = new Set<number>();
    const { length } = this.#rounds;
    const first = this.#random.u32() % (length - this.#spreadCount + 1);
    while (changed.size < length / 100) changed.add(first + (this.#random.u32() % this.#spreadCount));
    for (const index of changed)
      this.#rounds[index] =
        this.#rounds[index] !== DELETED && this.#random.u32() % 10 === 0 ? DELETED : this.round;
    return Uint32Array.from(changed).toSorted();
  }

  /** The indexes of the items that exist in a range. */
  *present(start: number, end: number): Generator<number> {
    for (let index = start; index < end; index += 1) if (this.#rounds[index] !== DELETED) yield index;
  }

  item(index: number, value: Buffer = Buffer.allocUnsafe(VALUE_BYTES)): Item {
    const round = this.#rounds[index] ?? DELETED;
    if (round === DELETED) return { key: numberedKey(index), value: undefined };
    value.writeUInt32BE(index);
    value.writeUInt32BE(round, 4);
    NOISE.copy(value, LABEL_BYTES, (index * 1031 + round * 7919) % NOISE_BYTES);
    return { key: numberedKey(index), value };
  }

  /** Throws unless the pages have exactly these items, byte for byte. */
  async expect(pages: AsyncIterable<readonly Item[]>, indexes: Iterator<number>): Promise<void> {
    const scratch = Buffer.alloc(VALUE_BYTES);
    for await (const page of pages)
      for (const found of page) {
        const next = indexes.next();
        const wanted = next.done === true ? undefined : this.item(next.value, scratch);
        if (!isSame(found.key, wanted?.key) || !isSame(found.value, wanted?.value))
          throw new Error(
            `round ${this.round}: the target has ${textOf(found)} where ${wanted === undefined ? "nothing" : textOf(wanted)} belongs`,
          );
      }
    const missing = indexes.next();
    if (missing.done !== true)
      throw new Error(`round ${this.round}: the target lacks ${textOf(this.item(missing.value))}`);
  }
}

function isSame(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined ? a === b : Buffer.compare(a, b) === 0;
}

function textOf({ key, value }: Item): string {
  return `${Buffer.from(key).toString("hex")}=${value === undefined ? "deleted" : Buffer.from(value).toString("hex", 0, LABEL_BYTES)}`;
}
