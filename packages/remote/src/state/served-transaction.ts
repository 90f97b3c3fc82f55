/*
 * A transaction of the member whose body runs in a client. The member's store validates it, repeats it and reserves
 * keys for it like any other. No lock is held while the client runs the body.
 *
 * Each call is passed to the store before it returns, so the calls take effect in their order.
 */
import { CancelledError, onAbort } from "@holdfast/environment/internal";
import {
  type Dataset,
  openCursor,
  type VolumeChange,
  type VolumeTransaction,
} from "@holdfast/datasets/internal";
import {
  type DatasetScanOptions as ScanOptions,
  type Entry,
  type ItemLifetime,
  keyName,
  type LifetimeOptions,
  type PutOptions,
} from "@holdfast/item-store/internal";
import type { CursorMark } from "../messages/item-messages.ts";
import type { Allowance } from "./allowance.ts";
import { ServedCursors } from "./served-cursors.ts";
import type { ServedVolume } from "./served-volume.ts";

/** What a transaction keeps for a read, a write or a range, beside keys and values. */
const RECORD_BYTES = 256;

/** The error with which the member rolls back a transaction's writes after the body has failed in the client. */
const DISCARDED = new Error("the body has failed in the client");

/** The call that begins a transaction. */
interface TransactionStart {
  readonly client: { readonly volume: ServedVolume; readonly transactionBytes: Allowance };
  readonly signal: AbortSignal;
}

/** The member's state for one execution of a transaction's body, which runs in the client. */
interface Run {
  readonly transaction: VolumeTransaction;
  readonly body: PromiseWithResolvers<void>;
  readonly cursors: ServedCursors;
  /**
   * The keys that this execution of the transaction has read, by dataset. The store keeps each value once, however
   * often it is read.
   */
  readonly readKeys: Map<Dataset, Set<string>>;
  keptBytes: number;
  hasWritten: boolean;
  refusal?: unknown;
}

/** One open transaction. */
export class ServedTransaction {
  readonly #allowance: Allowance;
  #run: Run | undefined;
  #failure: unknown;
  /** Resolves with false when an execution of the transaction's body begins, and with true after the commit. */
  #step: PromiseWithResolvers<boolean> = Promise.withResolvers();

  constructor({ client, signal }: TransactionStart) {
    this.#allowance = client.transactionBytes;
    onAbort(signal, () => this.#fail(new CancelledError("the transaction")));
    const body = (transaction: VolumeTransaction): Promise<void> => {
      if (this.#failure !== undefined) return Promise.reject(this.#failure);
      const cursors = new ServedCursors((bytes) => this.#charge(run, bytes));
      const run: Run = {
        transaction,
        body: Promise.withResolvers(),
        cursors,
        readKeys: new Map(),
        keptBytes: 0,
        hasWritten: false,
      };
      this.#run = run;
      this.#step.resolve(false);
      return run.body.promise;
    };
    client.volume.transaction(body, { signal }).then(
      () => this.#step.resolve(true),
      (error: unknown) => (error === DISCARDED ? this.#step.resolve(true) : this.#step.reject(error)),
    );
  }

  /** Resolves when the transaction has started and accepts the client's reads. */
  async begun(): Promise<void> {
    await this.#step.promise;
  }

  async getMany(dataset: Dataset, keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const run = this.#present();
    const values = await run.transaction.in(dataset).getMany(keys);
    const known = run.readKeys.getOrInsertComputed(dataset, () => new Set());
    for (const [index, key] of keys.entries()) {
      const name = keyName(key);
      if (!known.has(name)) this.#charge(run, sizeOf([{ key, value: values[index] }]));
      known.add(name);
    }
    return values;
  }

  async lifetime(dataset: Dataset, key: Uint8Array): Promise<ItemLifetime | undefined> {
    // Reading a lifetime makes the transaction keep the item's value too. The extra get finds that value's size, and
    // counts it against the client's memory allowance.
    const [lifetime] = await Promise.all([
      this.#present().transaction.in(dataset).lifetime(key),
      this.getMany(dataset, [key]),
    ]);
    return lifetime;
  }

  async increment(
    dataset: Dataset,
    { key, by }: { readonly key: Uint8Array; readonly by: number },
    lifetime: LifetimeOptions,
  ): Promise<number> {
    const run = this.#present();
    run.hasWritten = true;
    const [, sum] = await Promise.all([
      this.getMany(dataset, [key]),
      run.transaction.in(dataset).increment(key, by, lifetime),
    ]);
    return sum;
  }

  /** The first page of a scan. */
  async scan(dataset: Dataset, cursor: number, options: ScanOptions): Promise<readonly Entry[]> {
    const run = this.#presentFor(options);
    run.cursors.add(cursor, openCursor(run.transaction.in(dataset), options));
    return await run.cursors.read(cursor);
  }

  /** Reads the next page of the transaction's scan with this cursor number. The page is empty at the end. */
  async continueScan(cursor: number): Promise<readonly Entry[]> {
    return await this.#present().cursors.read(cursor);
  }

  closeScans(marks: readonly CursorMark[]): void {
    this.#begun().cursors.close(marks);
  }

  async count(dataset: Dataset, options: ScanOptions): Promise<number> {
    return await this.#presentFor(options).transaction.in(dataset).count(options);
  }

  async deleteRange(dataset: Dataset, options: ScanOptions): Promise<number> {
    const run = this.#presentFor(options);
    run.hasWritten = true;
    let chargedCount = 0;
    const onProgress = (count: number): void => {
      this.#charge(run, (count - chargedCount) * RECORD_BYTES);
      chargedCount = count;
    };
    return await run.transaction.in(dataset).deleteRange({ ...options, onProgress });
  }

  /** Applies writes to the transaction before its commit, so that its later reads see them. */
  stage(changes: readonly (VolumeChange & PutOptions)[]): void {
    const run = this.#present();
    this.#charge(run, sizeOf(changes));
    try {
      write(run, changes);
    } catch (error) {
      // Some of the changes may be applied, so this execution of the body can only fail, as after a refused commit.
      run.refusal = error;
      throw error;
    }
  }

  /**
   * Commits the transaction with its last writes. False if what it has read has changed: the client must then execute
   * the body again.
   */
  async commit(changes: readonly (VolumeChange & PutOptions)[]): Promise<boolean> {
    return await this.#end((run) => {
      try {
        write(run, changes);
        run.body.resolve();
      } catch (error) {
        // A failed write fails only this execution of the transaction's body. If the volume lacked space for a long
        // value, a database in a folder may grow it and execute the body again.
        run.body.reject(error);
      }
    });
  }

  /**
   * Ends this execution of the transaction's body without any of its writes, and validates its reads. The result is
   * that of {@link commit}.
   */
  async confirm(): Promise<boolean> {
    return await this.#end(({ body, hasWritten }) => (hasWritten ? body.reject(DISCARDED) : body.resolve()));
  }

  #end(settle: (run: Run) => void): Promise<boolean> {
    const run = this.#begun();
    this.#step = Promise.withResolvers();
    this.#endRun();
    if (run.refusal === undefined) settle(run);
    else run.body.reject(run.refusal);
    return this.#step.promise;
  }

  /**
   * Counts the bytes that the store keeps for a transaction's reads and writes against the client's memory allowance.
   * The transaction fails if it exceeds the allowance.
   */
  #charge(run: Run, bytes: number): void {
    if (run !== this.#run) return;
    try {
      if (bytes > 0) this.#allowance.take(bytes);
      else this.#allowance.giveBack(-bytes);
    } catch (error) {
      this.#fail(error);
      throw error;
    }
    run.keptBytes += bytes;
  }

  /**
   * Returns the current attempt of the transaction, after counting a range read against the client's memory allowance.
   * The store keeps the range's bounds and a hash of its items.
   */
  #presentFor({ from = "", to = "", prefix = "" }: ScanOptions): Run {
    const run = this.#present();
    this.#charge(run, RECORD_BYTES + from.length + to.length + 2 * prefix.length);
    return run;
  }

  #present(): Run {
    const run = this.#begun();
    if (run.refusal !== undefined) throw run.refusal;
    return run;
  }

  #begun(): Run {
    if (this.#run === undefined) throw this.#failure ?? new TypeError("the transaction has ended");
    return this.#run;
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.#endRun()?.body.reject(error);
  }

  #endRun(): Run | undefined {
    const run = this.#run;
    this.#run = undefined;
    this.#allowance.giveBack(run?.keptBytes ?? 0);
    return run;
  }
}

function write(run: Run, changes: readonly (VolumeChange & PutOptions)[]): void {
  run.hasWritten = true;
  for (const { dataset, key, value, ...options } of changes) {
    if (value === undefined) run.transaction.in(dataset).delete(key);
    else run.transaction.in(dataset).put(key, value, options);
  }
}

function sizeOf(items: readonly Pick<VolumeChange, "key" | "value">[]): number {
  return items.reduce((sum, { key, value }) => sum + RECORD_BYTES + key.length + (value?.length ?? 0), 0);
}
