/*
 * The calls of one process, on keys of which low indexes are much more common than high ones. Each result is checked.
 */
import { type Content, contentOf, keysOf, valueOf } from "./items.ts";
import type { KeySet } from "./mixes.ts";
import type { Item, Store } from "./stores.ts";
import { Witness } from "./witness.ts";

const SCAN_ITEMS = 20;

/** Items of one call that loads or audits. */
const BULK_ITEMS = 10_000;

/** Makes calls to a store, and rejects if a result is wrong. */
export class CheckedCalls {
  readonly #store: Store;
  readonly #keysCount: number;
  readonly #numberedKey: (index: number) => string;
  readonly #witness: Witness;
  #greatestKey = "";
  /** Items that the transactions have written. */
  updatesCount = 0;

  /** @param writer - Different for each process that writes, from 1. */
  constructor(store: Store, keys: KeySet, writer: number) {
    this.#store = store;
    this.#keysCount = keys.count;
    this.#numberedKey = keysOf(keys.shape);
    this.#witness = new Witness(keys.count, writer);
  }

  /** Finds the key at which a short scan must end. It takes a while, so it is no part of a call. */
  prepareScans(): void {
    for (let index = 0; index < this.#keysCount; index += 1) {
      const key = this.#numberedKey(index);
      if (key > this.#greatestKey) this.#greatestKey = key;
    }
  }

  async get(): Promise<void> {
    const [index, beganAt] = [this.#pick(), this.#witness.time];
    this.#saw(ownContent(index, await this.#store.get(this.#numberedKey(index))), beganAt);
  }

  async put(): Promise<void> {
    const beganAt = this.#witness.time;
    const content = { index: this.#pick(), stamp: this.#witness.nextStamp(), updatesCount: 0 };
    await this.#store.put(this.#numberedKey(content.index), valueOf(content));
    this.#saw(content, beganAt);
  }

  async scan(): Promise<void> {
    const [from, beganAt] = [this.#numberedKey(this.#pick()), this.#witness.time];
    const items = await this.#store.scan(from, SCAN_ITEMS);
    for (const content of this.#contentsOf(items, from)) this.#saw(content, beganAt);
  }

  async transaction(): Promise<void> {
    const [first, beganAt] = [this.#pick(), this.#witness.time];
    let second = this.#pick();
    while (second === first) second = this.#pick();
    // Only the last attempt counts: an earlier one may have read what was replaced.
    let contents: readonly Content[] = [];
    await this.#store.update(
      [this.#numberedKey(first), this.#numberedKey(second)],
      (firstValue, secondValue) => {
        const read = [ownContent(first, firstValue), ownContent(second, secondValue)] as const;
        const written = [this.#updated(read[0]), this.#updated(read[1])] as const;
        contents = [...read, ...written];
        return [valueOf(written[0]), valueOf(written[1])];
      },
    );
    for (const content of contents) this.#saw(content, beganAt);
    this.updatesCount += 2;
  }

  /** Writes the first value of each key. */
  async load(): Promise<void> {
    for (let start = 0; start < this.#keysCount; start += BULK_ITEMS) {
      const items = Array.from({ length: Math.min(BULK_ITEMS, this.#keysCount - start) }, (_, offset) => ({
        key: this.#numberedKey(start + offset),
        value: valueOf({ index: start + offset, stamp: 0, updatesCount: 0 }),
      }));
      await this.#store.putAll(items);
    }
  }

  /** Reads all items. Resolves with the number of writes that transactions have made to them. */
  async audit(): Promise<number> {
    let [from, itemsCount, updatesCount] = ["0", 0, 0];
    for (;;) {
      const items = await this.#store.scan(from, BULK_ITEMS);
      const last = items.at(-1);
      if (last === undefined) break;
      for (const item of items) updatesCount += this.#contentOf(item).updatesCount;
      itemsCount += items.length;
      from = `${last.key}0`;
    }
    if (itemsCount !== this.#keysCount) throw new Error(`${itemsCount} of ${this.#keysCount} items are left`);
    return updatesCount;
  }

  #pick(): number {
    const uniform = Math.random();
    return Math.floor(this.#keysCount * uniform * uniform * uniform);
  }

  #updated({ index, updatesCount }: Content): Content {
    return { index, stamp: this.#witness.nextStamp(), updatesCount: updatesCount + 1 };
  }

  #saw({ index, stamp }: Content, beganAt: number): void {
    if (!this.#witness.saw(index, stamp, beganAt) && this.#store.isFresh)
      throw new Error(`the value of item ${index} is stale`);
  }

  #contentsOf(items: readonly Item[], from: string): readonly Content[] {
    if (items[0]?.key !== from) throw new Error(`the scan from ${from} begins elsewhere`);
    let previous = "";
    const contents = items.map((item) => {
      if (item.key <= previous) throw new Error(`the scan from ${from} is out of order`);
      previous = item.key;
      return this.#contentOf(item);
    });
    if (items.length > SCAN_ITEMS || (items.length < SCAN_ITEMS && previous !== this.#greatestKey))
      throw new Error(`the scan from ${from} has ${items.length} items`);
    return contents;
  }

  #contentOf({ key, value }: Item): Content {
    const content = contentOf(value);
    if (this.#numberedKey(content.index) !== key) throw new Error(`${key} has the value of another key`);
    return content;
  }
}

function ownContent(index: number, value: Uint8Array | undefined): Content {
  const content = contentOf(value);
  if (content.index !== index) throw new Error(`item ${index} has the value of another key`);
  return content;
}
