/* One dataset of a database, with text keys and decoded values. */
import {
  checkSignal,
  checkText,
  objectWith,
  type OptionChecks,
  settling,
  type SignalOptions,
  strictOptionsOf,
} from "@holdfast/environment/internal";
import {
  type AllocateIdsOptions,
  checkIdCount,
  type Bytes,
  type Codec,
  codecOf,
  type EncodedEntry,
  type EncodedReads,
  encodeWith,
  IDS_OPTIONS,
  type ItemLifetime,
  readingView,
  type SnapshotInfo,
  type Watcher,
  type WatchEvent,
} from "@holdfast/item-store/internal";
import {
  changesOf,
  countOptionsOf,
  incrementOptionsOf,
  type ItemChange,
  keyOf,
  keysOf,
  setOptionsOf,
} from "./arguments.ts";
import {
  type CountOptions,
  type KeyRangeOptions,
  onlySignal,
  type PageOptions,
  rangeOf,
  type SetOptions,
  type TimedCountOptions,
} from "./options.ts";
import { pageOf, scanOf } from "./scan-of.ts";
import { destroySnapshot, PastItems, rollBack, takeSnapshot } from "./past.ts";
import { Reads } from "./reads.ts";
import { transact } from "./transaction.ts";
import {
  type DatasetUsage,
  type ItemsParts,
  JOIN,
  type Joinable,
  type Joining,
  type Transaction,
} from "./transaction-types.ts";
import { type TimedCount, type Updating, Writes } from "./writes.ts";

/** Which changes to watch. */
export interface KeyWatchOptions extends SignalOptions {
  /** Only keys that begin with it. */
  readonly prefix?: string | undefined;
  /** A position, from any process: the watch begins after it. By default it begins when it is `ready`. */
  readonly from?: string | undefined;
}

const WATCH_OPTIONS: OptionChecks<KeyWatchOptions> = {
  prefix: checkText,
  from: checkText,
  signal: checkSignal,
};

/** An ordered map from text keys, of 1 to 1,024 bytes, to values. A write resolves when it is durable. Calls on one key take effect in their order. */
export class Items<T = unknown> {
  /** The name of the dataset. */
  readonly name: string;
  readonly #parts: ItemsParts<T>;
  readonly #view: EncodedReads<T>;
  readonly #writes: Writes<T>;
  readonly #codec: Codec<T>;

  /** @internal */
  constructor(name: string, parts: ItemsParts<T>) {
    this.name = name;
    this.#parts = parts;
    this.#codec = codecOf(parts.encoding);
    this.#view = readingView(new Reads(parts), this.#codec);
    this.#writes = new Writes(parts);
  }

  /** The value of a key; undefined if there is none. */
  get(key: string, options?: SignalOptions): Promise<T | undefined> {
    // An async function would cost a warm read a tenth of its time.
    try {
      return this.#view.get(keyOf(key), onlySignal(options));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** The values of several keys, in their order. For values of one moment, use a {@link transaction}. */
  async getMany(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]> {
    return await this.#view.getMany(keysOf(keys), onlySignal(options));
  }

  /** True if the key has a value. */
  async has(key: string, options?: SignalOptions): Promise<boolean> {
    return (await this.lifetime(key, options)) !== undefined;
  }

  /** How long an item will live; undefined if there is none. */
  async lifetime(key: string, options?: SignalOptions): Promise<ItemLifetime | undefined> {
    return await this.#view.lifetime(keyOf(key), onlySignal(options));
  }

  /** Stores a value. */
  put(key: string, value: T, options?: SetOptions): Promise<void> {
    this.#parts.onDecodedUse?.();
    return settling(() =>
      this.#writes.put(keyOf(key), encodeWith(this.#codec, value), setOptionsOf(options)),
    );
  }

  /** Deletes a key. It need not exist. */
  delete(key: string, options?: SignalOptions): Promise<void> {
    return settling(() => this.#writes.delete(keyOf(key), onlySignal(options)));
  }

  /** Makes all changes at once, or none. A change without the field `value` deletes its key. */
  batch(changes: readonly ItemChange<T>[], options?: SignalOptions): Promise<void> {
    return settling(() => {
      const encoded = changesOf(changes).map((change) => ({ ...change, value: this.#given(change.value) }));
      return this.#writes.batch(encoded, onlySignal(options));
    });
  }

  /** Writes `value` if the key holds `expected`; false if it does not. Undefined stands for no item. It compares the stored bytes. */
  compareAndSet(
    key: string,
    expected: T | undefined,
    value: T | undefined,
    options?: SetOptions,
  ): Promise<boolean> {
    return settling(() => {
      const values = { expected: this.#given(expected), encoded: this.#given(value) };
      return this.#writes.compareAndSet(keyOf(key), values, setOptionsOf(options));
    });
  }

  /** Adds a whole number, and resolves with the sum. An absent key counts as 0 and gets the lifetime of this call; an existing one keeps its own. */
  increment(
    key: string,
    by?: number,
    options?: CountOptions & { readonly withLifetime?: false },
  ): Promise<number>;
  /** The same, which also tells how long the counter will live, as a rate limiter needs. */
  increment(key: string, by: number | undefined, options: TimedCountOptions): Promise<TimedCount>;
  increment(key: string, by?: number, options?: CountOptions): Promise<number | TimedCount> {
    return settling<number | TimedCount>(() => {
      if (options === undefined) return this.#writes.increment(keyOf(key), by);
      const { withLifetime, ...own } = incrementOptionsOf(options);
      return this.#writes[withLifetime === true ? "incrementTimed" : "increment"](keyOf(key), by, own);
    });
  }

  /** Gives an item a new lifetime, and keeps its value; `{}` makes it permanent. False if there is no such item. */
  setLifetime(key: string, options: CountOptions): Promise<boolean> {
    return settling(() => {
      objectWith()("options", options);
      return this.#writes.setLifetime(keyOf(key), countOptionsOf(options));
    });
  }

  /** The time by which the items end, in milliseconds since 1970. @internal */
  wallMs(): number {
    return this.#parts.scope.shared.wallMs();
  }

  /** For adapters: reads and writes one key in one step, in the order of the calls. `update` may run several times. @internal */
  update<R>(key: string, update: (item: Transaction<T>) => Promise<R>, updating: Updating = {}): Promise<R> {
    return this.#writes.update(key, update, updating);
  }

  /** Takes `count` consecutive ids that this dataset never gives again, and resolves with the first. They rise, unless they are `pooled`. */
  async allocateIds(count: number, options?: AllocateIdsOptions): Promise<bigint> {
    checkIdCount(count);
    const own = strictOptionsOf(options, IDS_OPTIONS);
    // A repetition under the next membership only leaves a gap.
    const { scope, dataset } = this.#parts;
    return await scope.write(() =>
      scope.shared.change(dataset, (items) => items.allocateIds(count, own), own.signal),
    );
  }

  /** The items in key order, all as of the moment of the first step. A scan stops no writer. */
  scan(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void> {
    this.#parts.onDecodedUse?.();
    return scanOf(this.#view, options);
  }

  /** The items of a scan as an array. For the next page, pass the last key as `after`, or as `before` with `reverse`. */
  page(options: PageOptions): Promise<EncodedEntry<T>[]> {
    return pageOf(this, options);
  }

  /** The number of items that a scan would find. It takes as long as that scan. */
  async count(options?: KeyRangeOptions): Promise<number> {
    return await this.#view.count(rangeOf(options));
  }

  /** Deletes the items that a scan finds, and resolves with their number. It is atomic only within a {@link transaction}. */
  deleteRange(options: KeyRangeOptions): Promise<number> {
    return settling(() => this.#writes.deleteRange(rangeOf(options)));
  }

  /** Runs `run` so that all that it read and wrote happened at one moment. It may run several times, so it must have no other effects. */
  async transaction<R>(
    run: (transaction: Transaction<T>) => R | Promise<R>,
    options?: SignalOptions,
  ): Promise<R> {
    return await transact(this.#parts, run, onlySignal(options));
  }

  /** Every put and deletion by any process, once each and in one order. The process stays alive until the watch ends. */
  watch(options?: KeyWatchOptions): Watcher<WatchEvent<string, T>> {
    this.#parts.onDecodedUse?.();
    return this.#view.watch(strictOptionsOf(options, WATCH_OPTIONS));
  }

  /** The limit of this dataset and how much of it is used; undefined if it has none. */
  async usage(options?: SignalOptions): Promise<DatasetUsage | undefined> {
    const signal = onlySignal(options);
    const { scope, line, limit } = this.#parts;
    return await scope.write(
      async () => limit && (await line.afterWrites(() => limit.usage(signal), signal)),
    );
  }

  /** Names the present state of this dataset. */
  async snapshot(name: string, options?: SignalOptions): Promise<SnapshotInfo> {
    return await takeSnapshot(this.#parts, name, onlySignal(options));
  }

  /** The snapshots, oldest first. */
  async snapshots(options?: SignalOptions): Promise<readonly SnapshotInfo[]> {
    const signal = onlySignal(options);
    return await this.#parts.dataset.repeat(
      (dataset) => dataset.snapshots({ signal }),
      signal,
      this.#parts.scope,
    );
  }

  /** A handle for reading a snapshot. */
  at(snapshot: string): PastItems<T> {
    return new PastItems(this.#parts, snapshot);
  }

  /** Gives the dataset the content of a snapshot, all at once. Writes of other processes fail meanwhile. */
  async rollback(snapshot: string, options?: SignalOptions): Promise<void> {
    const signal = onlySignal(options);
    const rollBackAndCount = async (): Promise<void> => {
      await rollBack(this.#parts, snapshot, signal);
      await this.#parts.limit?.recount(signal);
    };
    await this.#writes.alone({}, rollBackAndCount, signal);
  }

  /** Destroys a snapshot for good. */
  async destroySnapshot(name: string, options?: SignalOptions): Promise<void> {
    await destroySnapshot(this.#parts, name, onlySignal(options));
  }

  /** @internal */
  [JOIN](joining: Joining): Transaction<T> {
    return joining.in(this.#parts, this);
  }

  #given(value: T | undefined): Bytes | undefined {
    this.#parts.onDecodedUse?.();
    return value === undefined ? undefined : encodeWith(this.#codec, value);
  }
}

// With isolatedDeclarations, only an interface can declare a member that is named by a symbol.
export interface Items<T = unknown> extends Joinable<Transaction<T>> {}
