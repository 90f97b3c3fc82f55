/*
 * Puts a stream of items into a dataset: in batches, several at a time, and so that of two items with one key the
 * later one stays. A batch applies its changes in order. Batches under way are not ordered among each other, hence a
 * key that is under way waits.
 */
import type { ImportedChange } from "@holdfast/records";
import type { CommandAccess } from "@holdfast/volume-node/light";
import type { ReplacedItems } from "./replaced-items.ts";

/** A change on its way to the dataset. */
export interface PendingChange extends ImportedChange {
  /** False if the dataset cannot have had the key, or if an earlier record had it. */
  readonly mayReplace: boolean;
}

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

  /** @param batchCount - Items in one transaction, at most. */
  constructor(access: CommandAccess, dataset: string, batchCount: number, replaced: ReplacedItems) {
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
    if (this.#keysUnderWay.has(key)) await this.settle();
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
    const items = batch.map(({ key, value, expiresAtMs }) =>
      expiresAtMs === undefined ? { key, value } : { key, value, expiresAtMs },
    );
    const flight = this.#replaced
      .read()
      .then(() => this.#access.write(this.#dataset, items))
      .then(
        () => {
          this.#acknowledgedCount += batch.length;
        },
        (error: unknown) => {
          this.#failures.push(error);
        },
      )
      .finally(() => {
        this.#flying.delete(flight);
        for (const { key } of batch) this.#keysUnderWay.delete(key.toString("latin1"));
      });
    this.#flying.add(flight);
  }
}
