/*
 * The store's side of transactions: `runAttempts` repeats a body until it commits, and a `TransactionPort` has the reads
 * and writes of one attempt in one dataset. All datasets share one key space and one journal, so this is one transaction
 * of the store. As with the port of a dataset, the arguments are checked already, and a method may throw synchronously.
 *
 * A collection accepts only the writes of attempts that have read its index definitions. Other writes would bypass its
 * indexes.
 */
import {
  andThen,
  cancellable,
  checkLive,
  copyBytes,
  invariant,
  keepOutcome,
  sealedBytes,
  type MaybePromise,
  utf8,
} from "@holdfast/environment/internal";
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import { equalBytes, type Key } from "@holdfast/wire-format/internal";
import { itemSizeBytes, JOURNAL_ENTRY_BYTES_MAX } from "../journal/journal-format.ts";
import { COLLECTION_DEFINITIONS } from "../keys/collection-mark.ts";
import { storedEntryOf, storedValueOf, userValueOf } from "../lifetimes/stored-value.ts";
import { AttemptWeight } from "../metering/pending-calls.ts";
import type { EnclosedCall } from "../ports/procedure.ts";
import { countOf, sumOf } from "../transactions/counter-steps.ts";
import type { TransactionCursor, TrustingTransaction } from "../transactions/transaction.ts";
import type { Bytes, Entry, ItemRangeOptions, ScanItem, ScanOptions } from "../types/items.ts";
import type { ItemLifetime, PutOptions, WriteOptions } from "../types/lifetimes.ts";
import { farTooLarge } from "../writing/write-size.ts";
import { CallOrder } from "./call-order.ts";
import { copyOf, type DatasetPort, encodeBytes } from "./dataset-port.ts";
import { type DatasetExistence, duringAll } from "./existence.ts";
import { readEach } from "./get-many.ts";
import type { PartPort } from "./items-port.ts";
import { planOf, type ScanPlan } from "./scan-options.ts";
import { isLive } from "./stores.ts";

type Signal = AbortSignal | undefined;
type Value = Uint8Array | undefined;

/** The state of one attempt of a transaction, shared by all its datasets. */
export class TransactionAttempt {
  readonly inner: TrustingTransaction;
  readonly signal: Signal;
  /** Keeps the calls of the body in their order, also those that it does not await. */
  readonly order: CallOrder;
  /** The datasets that the attempt has used, and that could be destroyed. */
  readonly usedDatasets: Set<DatasetExistence> = new Set();
  /** The ids of the collections whose index definitions the attempt has read. */
  collectionsWithDefinitionsRead: Set<bigint> | undefined;

  constructor(inner: TrustingTransaction, signal: Signal) {
    this.inner = inner;
    this.signal = signal;
    this.order = new CallOrder(inner.weight);
  }

  /** Makes the later calls, and the commit, wait for `earlier`. */
  waitFor(earlier: Promise<void>): void {
    this.order.writeAfterReading(() => earlier);
  }
}

/**
 * Lets the store repeat `run` until an attempt commits, and keeps the datasets that it uses from being destroyed meanwhile. Their gates are
 * entered after the body, and left before the next attempt, so a body never delays a destruction.
 */
export async function runAttempts<T>(
  store: DatasetPort["store"],
  run: (attempt: TransactionAttempt) => Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  let gatesHeld: PromiseWithResolvers<void> | undefined;
  let hasFailed = false;
  let latest: AttemptWeight | undefined;
  /**
   * Enters the gates of the datasets that the transaction has used, and holds them until `gatesHeld` settles. Returns
   * undefined if that needed no wait.
   */
  const enter = (usedDatasets: ReadonlySet<DatasetExistence>): Promise<void> | undefined => {
    gatesHeld = Promise.withResolvers();
    const { promise } = gatesHeld;
    const [first] = usedDatasets;
    if (usedDatasets.size === 1 && first?.tryDuring(() => promise) !== undefined) return undefined;
    // Prevents an unhandled rejection if the gates are never entered. The caller gets the error anyway.
    promise.catch(() => {});
    return new Promise((resolve, reject) => {
      const entered = (): Promise<void> => {
        resolve();
        return promise;
      };
      duringAll(usedDatasets, entered, signal).catch(reject);
    });
  };
  const body = async (inner: TrustingTransaction): Promise<T> => {
    gatesHeld?.resolve();
    latest?.end();
    const weight = (latest = inner.weight = new AttemptWeight());
    if (hasFailed) weight.end();
    const attempt = new TransactionAttempt(inner, signal);
    const { order, usedDatasets } = attempt;
    try {
      const result = await run(attempt);
      if (order.hasQueued) await order.finish();
      weight.check();
      return result;
    } finally {
      // The body of a cancelled transaction may end late. It must not enter gates then, because nothing would release
      // them.
      const entering = usedDatasets.size > 0 && !hasFailed ? enter(usedDatasets) : undefined;
      if (entering !== undefined) await entering;
    }
  };
  try {
    const result = await (isLive(store)
      ? store.trustingTransaction(body, signal)
      : store.transaction(body, signal));
    gatesHeld?.resolve();
    return result;
  } catch (error) {
    hasFailed = true;
    gatesHeld?.reject(error);
    throw error;
  } finally {
    latest?.end();
  }
}

/** The reads and writes of one attempt of a transaction in one dataset. */
export class TransactionPort implements PartPort {
  readonly #attempt: TransactionAttempt;
  readonly #port: DatasetPort;
  #definitionsKey: Key | undefined;

  constructor(attempt: TransactionAttempt, port: DatasetPort) {
    this.#attempt = attempt;
    this.#port = port;
    if (port.life !== undefined) attempt.usedDatasets.add(port.life);
  }

  /**
   * Passes a key's value to `read`, as a view that it must not change or keep. A read that is cancelled in flight may
   * still count among the transaction's reads.
   */
  view<T>(key: Bytes, read: (value: Value) => T, signal: Signal): MaybePromise<T> {
    this.#port.checkReadable();
    checkLive(signal, "the read");
    return unlessCancelled(this.#view(this.#port.keys.key(key), read), signal);
  }

  /** Copies of the values of several keys. */
  getMany(keys: readonly Bytes[], signal: Signal): MaybePromise<Value[]> {
    this.#port.checkReadable();
    checkLive(signal, "the read");
    const values = readEach(this.#port.keysOf(keys), ([, own]) => this.#view(own, copyOf));
    return unlessCancelled(values, signal);
  }

  lifetime(key: Bytes, signal: Signal): MaybePromise<ItemLifetime | undefined> {
    const port = this.#port;
    port.checkReadable();
    checkLive(signal, "the read");
    const stored = unlessCancelled(this.#readInOrder(port.keys.key(key)), signal);
    return andThen(stored, (row) => row && port.lifetimes.remaining(row));
  }

  put(key: Bytes, value: Bytes, options: PutOptions): void {
    const own = this.#writable(key);
    const { inner, order } = this.#attempt;
    const { lifetimes, durability } = this.#port;
    const wrapped = lifetimes.wrap(encodeBytes("value", value), options);
    const stored = wrapped === value ? sealedBytes("value", value) : wrapped;
    const write = { key: own, value: stored };
    if (options.keepLifetime !== true) return order.write(() => inner.put(own, stored, durability), write);
    order.writeAfterReading(async () => {
      const before = await this.#read(own);
      const kept = hasLifetime(before) ? readLifetime(before) : undefined;
      inner.put(own, before === undefined ? stored : storedValueOf(userValueOf(stored), kept), durability);
    }, write);
  }

  delete(key: Bytes): void {
    const own = this.#writable(key);
    const { inner, order } = this.#attempt;
    order.write(() => inner.del(own, this.#port.durability), { key: own });
  }

  /** Lets the server execute a request as a part of the commit. The attempt does not see its writes. */
  enclose({ key, request }: EnclosedCall): void {
    const { inner } = this.#attempt;
    const own = this.#writable(key);
    invariant(inner.enclose !== undefined, "a store that takes writes takes requests");
    const isRelaxed = this.#port.durability === "relaxed" || undefined;
    inner.enclose({ key: own, value: utf8.encode(request), isRelaxed });
  }

  increment(key: Bytes, by: number, options: WriteOptions): Promise<number> {
    const own = this.#writable(key);
    const { inner, order } = this.#attempt;
    const { lifetimes, durability } = this.#port;
    return order.alone(async () => {
      checkLive(options.signal, "the increment");
      const stored = await this.#read(own);
      const before = countOf(own, stored);
      const sum = sumOf(own, before, by);
      if (typeof sum !== "number") throw sum;
      const kept = hasLifetime(stored) ? readLifetime(stored) : undefined;
      const lifetime = stored === undefined ? lifetimes.begin(options) : kept;
      if (sum !== before) inner.put(own, storedValueOf(utf8.encode(String(sum)), lifetime), durability);
      return sum;
    });
  }

  async deleteRange(range: ItemRangeOptions): Promise<number> {
    return (await this.deleteKeysIn(range)).length;
  }

  /** Deletes the items of a range within the transaction, and resolves with their keys in the store's internal form. */
  deleteKeysIn(range: ItemRangeOptions): Promise<readonly Key[]> {
    this.#checkWritable();
    const { inner, order } = this.#attempt;
    const plan = this.#planOf(range);
    return order.alone(async () => {
      const keys: Key[] = [];
      let sizeBytes = 0;
      await this.#visit(plan, (page) => {
        for (const { key } of page) {
          keys.push(copyBytes(key));
          sizeBytes += itemSizeBytes(undefined, key);
        }
        if (sizeBytes > JOURNAL_ENTRY_BYTES_MAX) throw farTooLarge(sizeBytes);
        range.onProgress?.(keys.length);
      });
      // Deletes only after the scan has succeeded, so that a failed call has deleted nothing.
      for (const key of keys) inner.del(key, this.#port.durability);
      return keys;
    });
  }

  async count(range: ItemRangeOptions): Promise<number> {
    const plan = this.#planOf(range);
    let count = 0;
    const add = (page: readonly ScanItem[]): void => {
      count += page.length;
      range.onProgress?.(count);
    };
    await this.#attempt.order.after(() => this.#visit(plan, add));
    return count;
  }

  /** All items of a range. `itemOf` gets views of caches as values, and must not change or keep them. */
  async page<T>(range: ScanOptions, itemOf: (entry: Entry) => T): Promise<T[]> {
    const plan = this.#planOf(range);
    const items: T[] = [];
    const add = (page: readonly ScanItem[]): unknown =>
      items.push(...page.map((item) => itemOf(storedEntryOf(item))));
    await this.#attempt.order.after(() => this.#visit(plan, add));
    return items;
  }

  /** The transaction depends on each item that is yielded. An error is reported at the first step. */
  scan<T>(range: ScanOptions, itemOf: (entry: Entry) => T): AsyncGenerator<T, void, void> {
    const open = keepOutcome(() => this.cursor(range));
    return itemsOfCursor(open, itemOf);
  }

  /** A cursor that begins at its first read. Its values are views of caches. */
  cursor(range: ScanOptions): TransactionCursor<Entry> {
    const plan = this.#planOf(range);
    let cursor: TransactionCursor<ScanItem> | undefined;
    const first = (): Promise<readonly ScanItem[]> => this.#next((cursor = this.#open(plan)), plan);
    return {
      read: async () =>
        (await (cursor === undefined ? this.#attempt.order.after(first) : this.#next(cursor, plan))).map(
          storedEntryOf,
        ),
      take: (count) => cursor?.take(count),
      close: async () => await cursor?.close(),
    };
  }

  #view<T>(key: Key, read: (value: Value) => T): MaybePromise<T> {
    const { holdsCollection, keys, id } = this.#port;
    return andThen(this.#readInOrder(key), (stored) => {
      if (holdsCollection && equalBytes(key, (this.#definitionsKey ??= keys.key(COLLECTION_DEFINITIONS))))
        (this.#attempt.collectionsWithDefinitionsRead ??= new Set()).add(id);
      return read(stored && userValueOf(stored));
    });
  }

  #readInOrder(key: Key): MaybePromise<Value> {
    const { order } = this.#attempt;
    return order.isIdle ? this.#read(key) : order.after(async () => await this.#read(key));
  }

  /** The stored value of an item, or undefined if it is missing or has expired. */
  #read(key: Key): MaybePromise<Value> {
    const { inner, signal } = this.#attempt;
    return andThen(inner.getLiving(key), (stored) => this.#found(stored, stored !== undefined, signal));
  }

  #writable(key: Bytes): Key {
    this.#checkWritable();
    return this.#port.keys.key(key);
  }

  #checkWritable(): void {
    const port = this.#port;
    if (this.#attempt.collectionsWithDefinitionsRead?.has(port.id) !== true || port.kind === "sealed")
      port.checkPlain();
  }

  #planOf(range: ScanOptions): ScanPlan {
    this.#port.checkReadable();
    return planOf(this.#port.keys, range, "copied");
  }

  async #visit(plan: ScanPlan, see: (page: readonly ScanItem[]) => unknown): Promise<void> {
    const cursor = this.#open(plan);
    try {
      for (let page; (page = await this.#next(cursor, plan)).length > 0;) {
        cursor?.take(page.length);
        see(page);
      }
    } finally {
      await cursor?.close();
    }
  }

  #open({ range, ...rest }: ScanPlan): TransactionCursor<ScanItem> | undefined {
    return range && this.#attempt.inner.scanLiving({ range, ...rest });
  }

  async #next(
    cursor: TransactionCursor<ScanItem> | undefined,
    { signal }: ScanPlan,
  ): Promise<readonly ScanItem[]> {
    checkLive(signal, "the scan");
    const page = (await cursor?.read()) ?? [];
    return await this.#found(page, page.length > 0, signal ?? this.#attempt.signal);
  }

  #found<T>(read: T, hasValue: boolean, signal: Signal): MaybePromise<T> {
    const port = this.#port;
    const settling = hasValue ? port.settled(signal) : undefined;
    return settling === undefined
      ? port.confirmed(read, signal)
      : settling.then(() => port.confirmed(read, signal));
  }
}

async function* itemsOfCursor<T>(
  open: () => TransactionCursor<Entry>,
  itemOf: (entry: Entry) => T,
): AsyncGenerator<T, void, void> {
  const cursor = open();
  try {
    for (let page = await cursor.read(); page.length > 0; page = await cursor.read())
      for (const [index, entry] of page.entries()) {
        cursor.take(index + 1);
        yield itemOf(entry);
      }
  } finally {
    await cursor.close();
  }
}

function unlessCancelled<T>(read: MaybePromise<T>, signal: Signal): MaybePromise<T> {
  return read instanceof Promise ? cancellable(read, signal, "the read") : read;
}
