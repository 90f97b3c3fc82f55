/*
 * Reads a ledger page by page to find expired items, the oldest items, and writes that bypassed the ledger.
 *
 * Pages are read outside of transactions, so they conflict with no writer. They are only hints: the ledger's transactions read each key
 * again.
 */
import { Items } from "../items/items.ts";
import { agree, BY_AGE, BY_END, endRowAfter, entriesOf, type Measure, sizeBytesOf } from "./entries.ts";
import type { IndexRow, ItemLedger, Need } from "./ledger.ts";

/** The number of items per transaction. It is small, because a write may have to wait for that transaction. */
const PAGE_ITEMS = 128;

/** A page of items ends after this many bytes. */
const PAGE_BYTES = 1024 * 1024;

/** The number of items, and of ledger entries, that one call of `patrol` checks. */
const PATROL_ITEMS = 32;

/**
 * A search for the oldest items begins after the last one found, because deleted rows slow a scan until they are merged away. A paused
 * writer may insert a row before that position, so one in this many searches begins at the head.
 */
const SEARCHES_FROM_HEAD = 64;

/** The position at which a comparison of items and ledger continues. */
interface Comparison {
  itemKey: string | undefined;
  ageRow: string | undefined;
}

/**
 * Scans the ledger (the recorded size, age and expiry of a limited dataset's items) to find room. It serves one handle,
 * and remembers where each scan stopped.
 */
export class Sweeper {
  readonly #ledger: ItemLedger;
  readonly #rows: Items;
  readonly #items: Items<Uint8Array>;
  readonly #patrol: Comparison = { itemKey: undefined, ageRow: undefined };
  #endRow: string | undefined;
  #oldestRow: string | undefined;
  #searchesCount = 0;

  constructor(ledger: ItemLedger) {
    const { rows, items } = ledger.parts;
    this.#ledger = ledger;
    this.#rows = new Items(rows.identity.name, rows);
    this.#items = new Items(items.identity.name, items);
  }

  /**
   * Removes expired items from the usage that counts against the dataset's limit, until `wantedBytes` are freed or none
   * is left. Resolves with the freed bytes.
   */
  async reclaimEnded(wantedBytes: number, signal: AbortSignal | undefined): Promise<number> {
    const to = endRowAfter(this.#ledger.parts.items.scope.shared.wallMs());
    let freedBytes = 0;
    while (freedBytes < wantedBytes) {
      const page = await this.#page({ prefix: BY_END, after: this.#endRow, to, signal });
      if (page.length === 0) break;
      freedBytes += await this.#ledger.correct(keysOf(page), signal);
      // The next search for expired items resumes after this row of the ledger. A row that is later inserted before it
      // is missed, but `patrol`, the slow check of all items, finds that item.
      this.#endRow = page.at(-1)?.row;
    }
    return freedBytes;
  }

  /** Deletes the items that were written longest ago, until `wantedBytes` are free or none is left. False if others have made the room. */
  async dropOldest({ wantedBytes, enoughBytes }: Need, signal: AbortSignal | undefined): Promise<boolean> {
    this.#searchesCount += 1;
    if (this.#searchesCount % SEARCHES_FROM_HEAD === 0) this.#oldestRow = undefined;
    for (let missingBytes = wantedBytes; missingBytes > 0;) {
      const after = this.#oldestRow;
      const page = await this.#page({ prefix: BY_AGE, after, signal });
      const need = {
        wantedBytes: missingBytes,
        enoughBytes: missingBytes === wantedBytes ? enoughBytes : Infinity,
      };
      const dropped = await this.#ledger.drop(page, need, signal);
      if (dropped === undefined) return false;
      const { freedBytes, lastRow } = dropped;
      this.#oldestRow = lastRow;
      missingBytes -= freedBytes;
      // If the oldest items were already gone, another process has made room meanwhile, so no more are deleted.
      if (freedBytes === 0 && (page.length > 0 || after === undefined)) break;
    }
    return true;
  }

  /**
   * Compares the next few items of the dataset with the sizes that its ledger records, and corrects the ledger.
   * Resolves with the bytes of the limit that this has freed.
   */
  async patrol(signal: AbortSignal | undefined): Promise<number> {
    const freedBytes = await this.#compareEntries(this.#patrol, { limit: PATROL_ITEMS, signal });
    return freedBytes + (await this.#compareItems(this.#patrol, { limit: PATROL_ITEMS, signal }));
  }

  /** Compares all items of the dataset with the sizes that its ledger records, and corrects the ledger. */
  async recount(signal: AbortSignal | undefined): Promise<void> {
    const place: Comparison = { itemKey: undefined, ageRow: undefined };
    do await this.#compareEntries(place, { limit: PAGE_ITEMS, signal });
    while (place.ageRow !== undefined);
    do await this.#compareItems(place, { limit: PAGE_ITEMS, signal });
    while (place.itemKey !== undefined);
  }

  /** Removes the entries of a dataset whose limit was removed. */
  async forgetAll(signal: AbortSignal | undefined): Promise<void> {
    for (let after: string | undefined; ;) {
      const page = await this.#page({ prefix: BY_AGE, after, signal });
      if (page.length === 0 || !(await this.#ledger.forget(keysOf(page), signal))) return;
      after = page.at(-1)?.row;
    }
  }

  async #compareEntries(place: Comparison, { limit, signal }: PageLimit): Promise<number> {
    const page = await this.#page({ prefix: BY_AGE, after: place.ageRow, limit, signal });
    place.ageRow = page.length < limit ? undefined : page.at(-1)?.row;
    const lifetimes = await Promise.all(page.map(({ key }) => this.#items.lifetime(key, { signal })));
    const gone = keysOf(page).filter((_key, index) => lifetimes[index] === undefined);
    return await this.#ledger.correct(gone, signal);
  }

  async #compareItems(place: Comparison, { limit, signal }: PageLimit): Promise<number> {
    const after = place.itemKey;
    const found: (Measure & { readonly key: string })[] = [];
    let pageBytes = 0;
    const isFull = (): boolean => found.length >= limit || pageBytes >= PAGE_BYTES;
    const range = { ...(after === undefined ? {} : { from: after }), limit: limit + 1, signal };
    for await (const { key, value, expiresAtMs } of this.#items.scan(range)) {
      if (key === after) continue;
      found.push({ key, sizeBytes: sizeBytesOf(key, value), endMs: expiresAtMs });
      pageBytes += value.length;
      if (isFull()) break;
    }
    place.itemKey = isFull() ? found.at(-1)?.key : undefined;
    const entries = await entriesOf(this.#rows, keysOf(found));
    return await this.#ledger.correct(
      keysOf(found.filter((item, index) => !agree(entries[index], item))),
      signal,
    );
  }

  async #page({ prefix, after, to = `${prefix}~`, limit = PAGE_ITEMS, signal }: Page): Promise<IndexRow[]> {
    const from = after === undefined ? prefix : `${after}\0`;
    const page = from > to ? [] : await this.#rows.page({ from, to, limit, signal });
    return page.map(({ key, value }) => ({ row: key, key: String(value) }));
  }
}

interface PageLimit {
  readonly limit: number;
  readonly signal: AbortSignal | undefined;
}

interface Page {
  readonly prefix: string;
  readonly after: string | undefined;
  readonly to?: string;
  readonly limit?: number;
  readonly signal: AbortSignal | undefined;
}

function keysOf(page: readonly { readonly key: string }[]): readonly string[] {
  return page.map(({ key }) => key);
}
