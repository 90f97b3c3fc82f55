/*
 * A scan within a transaction: the committed items, overlaid with the writes that the transaction had made when the scan began.
 *
 * The transaction depends on the range from its beginning to the last item that the body has taken, and on all of it once the body has
 * reached its end. Items that were only fetched ahead do not count.
 */
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import { compareBytes, type Key, type KeyRange } from "@holdfast/wire-format/internal";
import {
  type AliveTally,
  type Operation,
  passed,
  type RangeRead,
  SCAN_PAGE_BYTES_MAX,
  SCAN_PAGE_ITEMS_MAX,
  type ScanItem,
  type TransactionCursor,
} from "@holdfast/item-store/internal";
import { ItemsHash } from "./range-reads.ts";

/** The range, the sources and the callbacks of a {@link RangeCursor}. */
export interface RangeCursorOptions {
  readonly range: KeyRange;
  readonly isReverse: boolean;
  readonly limit: number;
  /** The transaction's writes to the range, in key order. */
  readonly writes: readonly Operation[];
  /** Scans the living committed items, up to a limit. */
  readonly scan: (limit: number) => AsyncGenerator<readonly ScanItem[]>;
  readonly alive: AliveTally;
  /** Throws if the attempt has ended. */
  readonly check: () => void;
  /** Notes and throws an error of the scan. */
  readonly fail: (error: unknown) => never;
}

/** Merges a transaction's own writes into a scan of committed items, and records how far the body has read. */
export class RangeCursor implements TransactionCursor<ScanItem> {
  readonly #options: RangeCursorOptions;
  readonly #pages: AsyncGenerator<readonly ScanItem[]>;
  /** The transaction's writes that are not merged yet, as a stack with the next one last. */
  readonly #writes: Operation[];
  /** The present page of committed items; undefined at their end. */
  #committed: readonly ScanItem[] | undefined = [];
  #mergedCount = 0;
  /** Committed items that were merged, including overwritten ones, but are not hashed yet because the body has not reached them. */
  #unhashed: ScanItem[] = [];
  readonly #hash: ItemsHash = new ItemsHash();
  #page: readonly ScanItem[] = [];
  #missing: number;
  #lastTaken: Key | undefined;
  #hasMetEnd = false;

  constructor(options: RangeCursorOptions) {
    const { writes, isReverse, limit } = options;
    this.#options = options;
    this.#writes = isReverse ? [...writes] : writes.toReversed();
    this.#missing = limit;
    this.#pages = options.scan(limit + writes.filter(({ value }) => value === undefined).length);
  }

  /** The part of the range that the commit must validate; undefined if the body has seen nothing. */
  get dependency(): RangeRead | undefined {
    const { range, isReverse } = this.#options;
    this.#hashTaken();
    const read = this.#hasMetEnd ? range : this.#lastTaken && passed(range, this.#lastTaken, isReverse);
    const { itemCount, hash } = this.#hash;
    return read && { start: read.start, end: read.end, isReverse, itemCount, hash };
  }

  async read(): Promise<readonly ScanItem[]> {
    this.#options.check();
    this.take(this.#page.length);
    this.#hashTaken();
    this.#page = [];
    if (this.#missing === 0) return this.#page;
    let page = this.#merge();
    while (page.length === 0 && this.#committed !== undefined) {
      const { done, value } = await this.#pages.next().catch(this.#options.fail);
      this.#options.check();
      // The cursor was closed during the await. That must not count as reaching the end of the range.
      if (this.#missing === 0) return page;
      [this.#committed, this.#mergedCount] = [done === true ? undefined : value, 0];
      page = this.#merge();
    }
    this.#page = page;
    this.#missing -= page.length;
    this.#hasMetEnd = page.length === 0;
    return page;
  }

  take(count: number): void {
    const key = this.#page[Math.min(count, this.#page.length) - 1]?.key;
    if (key === undefined) return;
    if (this.#lastTaken === undefined || this.#order(this.#lastTaken, key) < 0) this.#lastTaken = key;
  }

  /** Frees the pages, because the attempt keeps the cursor itself until validation. */
  async close(): Promise<void> {
    this.#hashTaken();
    [this.#page, this.#unhashed, this.#committed, this.#missing] = [[], [], [], 0];
    this.#writes.length = 0;
    await this.#pages.return(undefined);
  }

  /** Builds a page from own writes and the committed items that were fetched so far. */
  #merge(): readonly ScanItem[] {
    const page: ScanItem[] = [];
    const countMax = Math.min(this.#missing, SCAN_PAGE_ITEMS_MAX);
    for (let sizeBytes = 0; page.length < countMax && sizeBytes < SCAN_PAGE_BYTES_MAX;) {
      const next = this.#step();
      if (next === undefined) break;
      const { key, value } = next;
      if (value === undefined) continue;
      page.push({ key, value });
      sizeBytes += key.length + value.length;
    }
    return page;
  }

  /** The next key, with the transaction's own write if it has one. */
  #step(): Operation | undefined {
    if (this.#committed === undefined) return this.#writes.pop();
    const [item, write] = [this.#committed[this.#mergedCount], this.#writes.at(-1)];
    if (item === undefined) return undefined;
    const order = write === undefined ? 1 : this.#order(write.key, item.key);
    if (order >= 0) {
      this.#unhashed.push(item);
      this.#mergedCount += 1;
    }
    return order <= 0 ? this.#writes.pop() : item;
  }

  #hashTaken(): void {
    const last = this.#lastTaken;
    let count = 0;
    for (const item of this.#unhashed) {
      if (!this.#hasMetEnd && (last === undefined || this.#order(item.key, last) > 0)) break;
      this.#hash.add(item);
      if (hasLifetime(item.value)) this.#options.alive.add(readLifetime(item.value));
      count += 1;
    }
    this.#unhashed = this.#unhashed.slice(count);
  }

  /** Negative if the scan meets `a` first. */
  #order(a: Key, b: Key): number {
    return this.#options.isReverse ? compareBytes(b, a) : compareBytes(a, b);
  }
}
