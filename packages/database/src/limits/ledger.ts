/*
 * The ledger of one limited dataset, for one handle. Each change of the ledger shares a transaction with the affected items.
 *
 * Ledger operations run inside public calls, which are already ordered and which `close` already waits for. So the ledger has its own
 * `CallLine`, and a scope that never closes.
 */
import { hasCode } from "@holdfast/environment/internal";
import type { TransactionAttempt } from "@holdfast/item-store/internal";
import { nodeClock } from "@holdfast/platform-node";
import { transactWithin } from "../transactions/transaction.ts";
import type { ItemsParts, Transaction, Within } from "../transactions/transaction-types.ts";
import { ageRowOf, agree, Entries, type Entry, type Measure, measure } from "./entries.ts";
import { freeBytesOf, Room, type Shortage } from "./room.ts";

/** A ledger and its dataset. */
export interface LedgerParts {
  readonly rows: ItemsParts<unknown>;
  /** Direct access to the dataset's items. Writes through it do not update the ledger. */
  readonly items: ItemsParts<Uint8Array>;
}

/** A row of the ledger's index by age or by expiry: the row's own key, and the key of the item that it stands for. */
export interface IndexRow {
  readonly row: string;
  readonly key: string;
}

/** Describes writes that would exceed the limit. */
export interface Overdraft extends Shortage {
  /** The total size of the items as written. */
  readonly writtenBytes: number;
  readonly grownBytes: number;
}

/** How much room to make. */
export interface Need {
  readonly wantedBytes: number;
  /** No item is evicted if this many bytes of the limit are free, not counting the credit of the counter shards. */
  readonly enoughBytes: number;
}

interface LedgerView {
  readonly items: Transaction<Uint8Array>;
  readonly entries: Entries;
  readonly room: Room;
}

/** The maximum number of concurrent reads in one transaction. */
const READS_MAX = 32;

let lastStamp = 0;

/**
 * The ledger of a dataset with a size limit: it records the size, age and expiry of each item, and counts the bytes in
 * use.
 */
export class ItemLedger {
  readonly parts: LedgerParts;

  constructor(parts: LedgerParts) {
    this.parts = parts;
  }

  /**
   * Charges the keys that a transaction has written to the dataset's limit. If they do not fit, it resolves with the
   * shortage, and the transaction must be aborted.
   */
  async count(within: Within, keys: readonly string[], shard: number): Promise<Overdraft | undefined> {
    const { items, entries, room } = this.#viewOf(within);
    const former = await entries.getMany(keys);
    const written: (Measure | undefined)[] = [];
    for (const key of keys) written.push(await measure(items, key));
    const writtenBytes = totalBytesOf(written);
    const grownBytes = writtenBytes - totalBytesOf(former);
    // The charge comes first, because a full dataset aborts many runs, and their entries would be written in vain.
    const shortage = await room.pay(shard, grownBytes);
    if (shortage !== undefined) return { ...shortage, writtenBytes, grownBytes };
    for (const [index, key] of keys.entries())
      entries.replace(key, { before: former[index], after: stamped(written[index]) });
    return undefined;
  }

  /**
   * Makes the ledger's entries for these keys agree with the dataset's items, and returns by how many bytes the
   * recorded usage has shrunk.
   */
  async correct(keys: readonly string[], signal: AbortSignal | undefined): Promise<number> {
    if (keys.length === 0) return 0;
    try {
      return await this.#correct(keys, signal);
    } catch (error) {
      // With many keys, every attempt may conflict with some write or expiry, so the keys are retried in halves.
      if (keys.length === 1 || !hasCode(error, "ERR_HOLDFAST_CONFLICT")) throw error;
      const half = Math.ceil(keys.length / 2);
      return (
        (await this.correct(keys.slice(0, half), signal)) + (await this.correct(keys.slice(half), signal))
      );
    }
  }

  #correct(keys: readonly string[], signal: AbortSignal | undefined): Promise<number> {
    return this.#change(signal, async ({ items, entries }) => {
      const former = await entries.getMany(keys);
      let grownBytes = 0;
      for (let start = 0; start < keys.length; start += READS_MAX) {
        const some = keys.slice(start, start + READS_MAX);
        const found = await Promise.all(some.map((key) => measure(items, key)));
        for (const [index, key] of some.entries()) {
          const [before, now] = [former[start + index], found[index]];
          if (!agree(before, now)) grownBytes += entries.replace(key, { before, after: stamped(now) });
        }
      }
      return grownBytes;
    });
  }

  /**
   * Makes room under a dataset's size limit: deletes the items of the ledger rows `oldest`, in order, until
   * `wantedBytes` are freed. An item that was written again since its row was read is spared. Returns undefined if
   * enough is free by now, so that concurrent writers do not all evict items.
   */
  async drop(
    oldest: readonly IndexRow[],
    { wantedBytes, enoughBytes }: Need,
    signal: AbortSignal | undefined,
  ): Promise<{ readonly freedBytes: number; readonly lastRow: string | undefined } | undefined> {
    let lastRow: string | undefined;
    let hasEnough = false;
    const freedBytes = await this.#change(signal, async ({ items, entries, room }) => {
      hasEnough = freeBytesOf(await room.pool()) >= enoughBytes;
      if (hasEnough) return 0;
      const former: (Entry | undefined)[] = [];
      let grownBytes = 0;
      for (const [index, { key, row }] of oldest.entries()) {
        if (-grownBytes >= wantedBytes) break;
        // The ledger entries of the oldest items are read in small batches, and only as far as needed, because each
        // entry that this transaction reads may conflict with a writer.
        if (index === former.length)
          former.push(
            ...(await entries.getMany(oldest.slice(index, index + READS_MAX).map((next) => next.key))),
          );
        const before = former[index];
        lastRow = row;
        if (before === undefined || ageRowOf(key, before) !== row) continue;
        items.delete(key);
        grownBytes += entries.replace(key, { before, after: undefined });
      }
      return grownBytes;
    });
    return hasEnough ? undefined : { freedBytes, lastRow };
  }

  /**
   * Removes the ledger's entries for these keys after the dataset's size limit was removed. False if the dataset has a
   * limit.
   */
  async forget(keys: readonly string[], signal: AbortSignal | undefined): Promise<boolean> {
    const freedBytes = await this.#change(signal, async ({ entries, room }) => {
      if ((await room.pool()).limitBytes !== undefined) return 0;
      const former = await entries.getMany(keys);
      return keys.reduce(
        (sum, key, index) => sum + entries.replace(key, { before: former[index], after: undefined }),
        0,
      );
    });
    return freedBytes > 0;
  }

  /** Runs a transaction on the counters that record how much of the dataset's size limit is used. */
  withRoom<R>(work: (room: Room) => Promise<R>, signal: AbortSignal | undefined): Promise<R> {
    return transactWithin(this.parts.rows, (within) => work(new Room(within(this.parts.rows))), { signal });
  }

  /**
   * Changes the ledger in a transaction, and resolves with the bytes that this has freed. `work` returns by how many
   * bytes the recorded item sizes have grown.
   */
  #change(signal: AbortSignal | undefined, work: (view: LedgerView) => Promise<number>): Promise<number> {
    const body = async (within: Within, { inner }: TransactionAttempt): Promise<number> => {
      const view = this.#viewOf(within);
      const grownBytes = await work(view);
      await view.room.correct(grownBytes);
      // Like a deletion, a change that frees room may commit on a full database.
      if (grownBytes < 0) inner.useReserve();
      return -grownBytes;
    };
    return transactWithin(this.parts.rows, body, { signal });
  }

  #viewOf(within: Within): LedgerView {
    const rows = within(this.parts.rows);
    return { items: within(this.parts.items), entries: new Entries(rows), room: new Room(rows) };
  }
}

/**
 * Makes a ledger entry from an item's measurements, by adding the time of the write. That time strictly increases in
 * this process, even within a millisecond or if the clock is set back.
 */
function stamped(measured: Measure | undefined): Entry | undefined {
  if (measured === undefined) return undefined;
  lastStamp = Math.max(lastStamp + 1, Math.floor(nodeClock.wallMs()) * 1000);
  return { ...measured, stamp: lastStamp };
}

function totalBytesOf(measures: readonly (Measure | undefined)[]): number {
  return measures.reduce((sum, measured) => sum + (measured?.sizeBytes ?? 0), 0);
}
