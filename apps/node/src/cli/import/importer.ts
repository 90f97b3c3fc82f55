/*
 * Puts a stream of records into a dataset, in batches. One batch is written while the next one is read, so of two records that
 * conflict, the later one is refused. A record replaces another value only if the user has allowed that.
 */
import { hasCode, HoldfastError } from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import { type ImportedChange, shortened, type SourceRecord } from "@holdfast/records";
import { UsageError } from "@holdfast/text";
import { markedText } from "../output/item-text.ts";
import { isUnreadable } from "../reach/present-items.ts";
import type { Destination, Stored } from "./destination.ts";

/** A change on its way to the dataset. */
export interface PendingChange extends ImportedChange {
  /** True if an earlier record had the key. */
  readonly isRepeated: boolean;
  readonly record: SourceRecord;
}

/** How to import. */
export interface ImporterOptions {
  /** Items in one transaction, at most. */
  readonly batchCount: number;
  readonly replaces: boolean;
  readonly skipsInvalid: boolean;
  /** True if programs read the same from both. */
  readonly isSame: (stored: Uint8Array, value: Uint8Array) => boolean;
  /** The refusal of a change that would turn a stored type into plain JSON. */
  readonly lostType: (stored: Uint8Array, change: PendingChange) => UsageError | undefined;
  /** Gets each record that is not written. It must throw unless invalid records are skipped. */
  readonly onRefused: (record: SourceRecord, error: HoldfastError) => void;
}

/** What becomes of a batch. */
interface Verdict {
  readonly puts: readonly PendingChange[];
  readonly refused: readonly (readonly [SourceRecord, UsageError])[];
  readonly acceptedCount: number;
  readonly replacedCount: number;
}

/** Nothing of a batch is written with one of these errors, and a part of it may be taken. */
const REFUSALS = [
  "ERR_HOLDFAST_NOT_UNIQUE",
  "ERR_HOLDFAST_NOT_INDEXABLE",
  "ERR_HOLDFAST_KEY_TOO_LONG",
  "ERR_HOLDFAST_VALUE_TOO_LONG",
  "ERR_HOLDFAST_TRANSACTION_TOO_LARGE",
  "ERR_HOLDFAST_CLIENT_LIMIT",
  "ERR_HOLDFAST_USAGE",
] as const;

/** Bytes of one batch, unless it is a single item. */
const BATCH_BYTES_MAX = 512 * 1024;

/** Bytes that an item takes besides its key and value, at most. */
const ITEM_OVERHEAD_BYTES = 64;

/** The refusal of a record whose key has another value. */
export function keyTaken({ key, isRepeated }: Pick<PendingChange, "key" | "isRepeated">): UsageError {
  const name = JSON.stringify(shortened(markedText(key), 60));
  return new UsageError(
    isRepeated
      ? `an earlier record has the key ${name} too, with another value: --key takes several columns, and --replace keeps the last record`
      : `another value is stored under the key ${name}: --prefix keeps both, and --replace overwrites it`,
  );
}

/** Imports into one dataset. */
export class Importer {
  readonly #destination: Destination;
  readonly #options: ImporterOptions;
  #batch: PendingChange[] = [];
  #batchBytes = 0;
  /** Settles when the batches that were sent have ended. After a failure, no further one is written. */
  #written: Promise<void> = Promise.resolve();
  #acknowledgedCount = 0;
  #replacedCount: number | undefined = 0;

  constructor(destination: Destination, options: ImporterOptions) {
    this.#destination = destination;
    this.#options = options;
  }

  /** Items that are durable. */
  get acknowledgedCount(): number {
    return this.#acknowledgedCount;
  }

  /** Items that were there before the import, and that it has replaced. Undefined if some could not be read. */
  get replacedCount(): number | undefined {
    return this.#replacedCount;
  }

  /** Adds an item. If it returns a promise, await it before the next call. @throws the error of a failed batch. */
  add(change: PendingChange): Promise<void> | undefined {
    const bytes = change.key.length + change.value.length + ITEM_OVERHEAD_BYTES;
    const isFull =
      this.#batch.length >= this.#options.batchCount || this.#batchBytes + bytes > BATCH_BYTES_MAX;
    const earlier = isFull ? this.#written : undefined;
    if (isFull) this.#send();
    this.#batch.push(change);
    this.#batchBytes += bytes;
    return earlier;
  }

  /** Resolves when all added items are durable. @throws the error of a failed batch. */
  finish(): Promise<void> {
    this.#send();
    return this.settle();
  }

  /** Resolves when all sent batches are durable. Does not send the current batch. @throws as {@link finish}. */
  settle(): Promise<void> {
    return this.#written;
  }

  #send(): void {
    const batch = this.#batch;
    if (batch.length === 0) return;
    [this.#batch, this.#batchBytes] = [[], 0];
    this.#written = this.#written.then(() => this.#write(batch));
    // The next `add` or `finish` reports a failure.
    this.#written.catch(() => {});
  }

  async #write(batch: readonly PendingChange[]): Promise<void> {
    let verdict: Verdict;
    try {
      verdict = await this.#commit(batch);
    } catch (error) {
      const isRefusal = error instanceof HoldfastError && hasCode(error, ...REFUSALS);
      // With their entries, the records may be more changes than one call takes.
      const isTooMany = error instanceof RangeError && batch.length > 1;
      if (!(isRefusal || isTooMany)) throw error;
      const [first] = batch;
      if (isRefusal && first !== undefined && batch.length === 1)
        return this.#options.onRefused(first.record, error);
      const half = Math.ceil(batch.length / 2);
      await this.#write(batch.slice(0, half));
      return await this.#write(batch.slice(half));
    }
    this.#acknowledgedCount += verdict.acceptedCount;
    if (this.#replacedCount !== undefined) this.#replacedCount += verdict.replacedCount;
    for (const [record, error] of verdict.refused) this.#options.onRefused(record, error);
  }

  async #commit(batch: readonly PendingChange[]): Promise<Verdict> {
    const judge = (stored: Stored): Verdict => this.#judge(batch, stored);
    try {
      return await this.#destination.putAfterReading(
        batch.map(({ key }) => key),
        judge,
      );
    } catch (error) {
      // An import may be what replaces damaged items.
      if (!this.#options.replaces || !isUnreadable(error)) throw error;
      this.#replacedCount = undefined;
      return await this.#destination.putAfterReading([], judge);
    }
  }

  #judge(batch: readonly PendingChange[], stored: Stored): Verdict {
    const { replaces, skipsInvalid, isSame } = this.#options;
    if (replaces) return this.#judgeReplacing(batch, stored);
    const [puts, nowMs] = [new Map<string, PendingChange>(), wallClockMs()];
    const refused: [SourceRecord, UsageError][] = [];
    let acceptedCount = 0;
    for (const [at, change] of batch.entries()) {
      const name = change.key.toString("latin1");
      const present = puts.get(name)?.value ?? stored[at];
      // Writing a record that has expired would delete the present value.
      if ((change.expiresAtMs ?? Infinity) > nowMs) {
        if (present !== undefined && !isSame(present, change.value)) {
          refused.push([change.record, keyTaken(change)]);
          if (skipsInvalid) continue;
          break;
        }
        puts.set(name, change);
      }
      acceptedCount += 1;
    }
    return { puts: [...puts.values()], refused, acceptedCount, replacedCount: 0 };
  }

  #judgeReplacing(batch: readonly PendingChange[], stored: Stored): Verdict {
    const puts: PendingChange[] = [];
    const refused: [SourceRecord, UsageError][] = [];
    let replacedCount = 0;
    for (const [at, change] of batch.entries()) {
      const present = stored[at];
      const error = present && this.#options.lostType(present, change);
      if (error !== undefined) {
        refused.push([change.record, error]);
        if (this.#options.skipsInvalid) continue;
        break;
      }
      puts.push(change);
      if (present !== undefined && !change.isRepeated) replacedCount += 1;
    }
    return { puts, refused, acceptedCount: puts.length, replacedCount };
  }
}
