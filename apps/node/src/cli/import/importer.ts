/*
 * Puts a stream of items into a dataset: in batches, several at a time, and so that of two items with one key the
 * later one stays. A batch applies its changes in order. Batches under way are not ordered among each other, hence a
 * key that is under way waits.
 */
import { hasCode, HoldfastError } from "@holdfast/environment/internal";
import type { ImportedChange, SourceRecord } from "@holdfast/records";
import type { CommandAccess } from "@holdfast/volume-node/light";
import type { ReplacedItems } from "./replaced-items.ts";

/** A change on its way to the dataset. */
export interface PendingChange extends ImportedChange {
  /** False if the dataset cannot have had the key, or if an earlier record had it. */
  readonly mayReplace: boolean;
  readonly record: SourceRecord;
}

/** Where and how to import. */
export interface ImporterOptions {
  readonly dataset: string;
  /** Items in one transaction, at most. */
  readonly batchCount: number;
  readonly replaced: ReplacedItems;
  /** Given for a collection, which may refuse single records. The import goes on unless it throws. */
  readonly onRefused: ((record: SourceRecord, error: HoldfastError) => void) | undefined;
}

/** A collection has written nothing of a batch with one of these errors, and may take a part of it. */
const REFUSALS = [
  "ERR_HOLDFAST_NOT_UNIQUE",
  "ERR_HOLDFAST_NOT_INDEXABLE",
  "ERR_HOLDFAST_KEY_TOO_LONG",
  "ERR_HOLDFAST_VALUE_TOO_LONG",
  "ERR_HOLDFAST_TRANSACTION_TOO_LARGE",
  "ERR_HOLDFAST_CLIENT_LIMIT",
  "ERR_HOLDFAST_USAGE",
] as const;

/** Batches under way at a time: the journal writes of several go together. */
const BATCHES_IN_FLIGHT = 4;

/** Bytes of one batch, unless it is a single item. */
const BATCH_BYTES_MAX = 512 * 1024;

/** Bytes that an item takes besides its key and value, at most. */
const ITEM_OVERHEAD_BYTES = 64;

/** Imports into one dataset. */
export class Importer {
  readonly #access: CommandAccess;
  readonly #dataset: string;
  readonly #batchCount: number;
  readonly #flying: Set<Promise<void>> = new Set();
  readonly #keysUnderWay: Set<string> = new Set();
  readonly #replaced: ReplacedItems;
  #batch: PendingChange[] = [];
  #batchBytes = 0;
  #acknowledgedCount = 0;
  readonly #failures: unknown[] = [];
  readonly #onRefused: ImporterOptions["onRefused"];

  constructor(access: CommandAccess, { dataset, batchCount, replaced, onRefused }: ImporterOptions) {
    this.#onRefused = onRefused;
    this.#replaced = replaced;
    this.#access = access;
    this.#dataset = dataset;
    this.#batchCount = batchCount;
  }

  /** Items that are durable. */
  get acknowledgedCount(): number {
    return this.#acknowledgedCount;
  }

  /** Adds an item. If it returns a promise, await it before the next call. @throws the error of a failed batch. */
  add(change: PendingChange): Promise<void> | undefined {
    const bytes = change.key.length + change.value.length + ITEM_OVERHEAD_BYTES;
    const isFull = this.#batch.length >= this.#batchCount || this.#batchBytes + bytes > BATCH_BYTES_MAX;
    const key = change.key.toString("latin1");
    if (!isFull && !this.#keysUnderWay.has(key)) return this.#take(change, bytes);
    return this.#addSlowly(change, key, bytes);
  }

  /** Resolves when all added items are durable. @throws the error of a failed batch, after the others have ended. */
  async finish(): Promise<void> {
    this.#send();
    await this.settle();
  }

  /** Resolves when all sent batches are durable. Does not send the current batch. @throws as {@link finish}. */
  async settle(): Promise<void> {
    await Promise.all(this.#flying);
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  async #addSlowly(change: PendingChange, key: string, bytes: number): Promise<void> {
    this.#send();
    // Of two records with one unique value, the later one must be refused.
    if (this.#keysUnderWay.has(key) || this.#onRefused !== undefined) await this.settle();
    if (this.#flying.size >= BATCHES_IN_FLIGHT) await Promise.race(this.#flying);
    if (this.#failures.length > 0) throw this.#failures[0];
    this.#take(change, bytes);
  }

  #take(change: PendingChange, bytes: number): undefined {
    this.#batch.push(change);
    this.#batchBytes += bytes;
    return undefined;
  }

  #send(): void {
    const batch = this.#batch;
    if (batch.length === 0) return;
    [this.#batch, this.#batchBytes] = [[], 0];
    for (const { key } of batch) this.#keysUnderWay.add(key.toString("latin1"));
    for (const { key, mayReplace } of batch) if (mayReplace) this.#replaced.add(key);
    const flight = this.#replaced
      .read()
      .then(() => this.#write(batch))
      .catch((error: unknown) => void this.#failures.push(error))
      .finally(() => {
        this.#flying.delete(flight);
        for (const { key } of batch) this.#keysUnderWay.delete(key.toString("latin1"));
      });
    this.#flying.add(flight);
  }

  async #write(batch: readonly PendingChange[]): Promise<void> {
    const items = batch.map(({ key, value, expiresAtMs }) =>
      expiresAtMs === undefined ? { key, value } : { key, value, expiresAtMs },
    );
    try {
      await this.#access.write(this.#dataset, items);
      this.#acknowledgedCount += batch.length;
    } catch (error) {
      const isRefusal = error instanceof HoldfastError && hasCode(error, ...REFUSALS);
      // With their entries, the records may be more changes than one call takes.
      const isTooMany = error instanceof RangeError && batch.length > 1;
      if (this.#onRefused === undefined || !(isRefusal || isTooMany)) throw error;
      const [first] = batch;
      if (isRefusal && first !== undefined && batch.length === 1) return this.#onRefused(first.record, error);
      const half = Math.ceil(batch.length / 2);
      await this.#write(batch.slice(0, half));
      await this.#write(batch.slice(half));
    }
  }
}
