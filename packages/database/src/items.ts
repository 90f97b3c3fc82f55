/*
 * One dataset of a database, with text keys and decoded values.
 *
 * Each read takes an optional type, as in `get<User>(key)`, and has a second, unreachable overload. That lets a program implement the read
 * without generics, as a test's fake does. The fake's parameters get their types only if both overloads have equal type parameters.
 */
import {
  asCursor,
  checkSignal,
  checkText,
  objectWith,
  type OptionChecks,
  settling,
  type SignalOptions,
  strictOptionsOf,
} from "@holdfast/environment/internal";
import {
  ABORT_OPTIONS,
  type AbortOptions,
  type AllocateIdsOptions,
  checkIdCount,
  type Bytes,
  type Codec,
  codecOf,
  type Durability,
  type EncodedEntry,
  type EncodedReads,
  encodeWith,
  expectationOf,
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
import { streamOfCall } from "./calls/call-errors.ts";
import { type CallReporter, reportCalls } from "./calls/call-reporter.ts";
import {
  type CountOptions,
  type ExpiringCountOptions,
  type KeyRangeOptions,
  onlySignal,
  type PageOptions,
  rangeOf,
  type SetOptions,
  type TimedCountOptions,
} from "./options.ts";
import { keysOfScan, pageOf, scanOf, UNREAD } from "./scan-of.ts";
import { destroySnapshot, PastItems, rollBack, takeSnapshot } from "./past.ts";
import { ItemReads } from "./reads.ts";
import { checkReplaces, type ReplacingOptions } from "./replacing.ts";
import { transact } from "./transaction.ts";
import {
  type DatasetUsage,
  type ItemsParts,
  JOIN,
  type Joinable,
  type Joining,
  type Transaction,
} from "./transaction-types.ts";
import { type ExpiringCount, type TimedCount, type Updating, Writes } from "./writes.ts";

/** Which changes to watch. */
export interface KeyWatchOptions extends AbortOptions, ReplacingOptions, SignalOptions {
  /** Selects only the keys that begin with this prefix. */
  readonly prefix?: string | undefined;
  /** The watch resumes after this position, which may come from any process. By default the watch begins when `ready` resolves. */
  readonly from?: string | undefined;
}

/** The checks of {@link KeyWatchOptions}. */
export const WATCH_OPTIONS: OptionChecks<KeyWatchOptions> = {
  prefix: checkText,
  from: asCursor(checkText),
  replaces: checkReplaces,
  signal: checkSignal,
  ...ABORT_OPTIONS,
};

/**
 * An ordered map from text keys, of 1 to 1,024 bytes, to values. A write resolves when it is durable, unless the handle is relaxed.
 * Calls on the same key take effect in the order in which they were made.
 */
export class Items<T = unknown> {
  /** The name of the dataset. */
  readonly name: string;
  readonly #parts: ItemsParts<T>;
  readonly #view: EncodedReads<T>;
  readonly #writes: Writes<T>;
  readonly #codec: Codec<T>;
  readonly #reporter: CallReporter | undefined;

  static {
    reportCalls<Items>(this.prototype, (items) => items.#reporter, {
      write: ["put", "delete", "batch", "deleteRange"],
      transaction: ["transaction", "compareAndSet", "increment", "setLifetime", "update"],
      other: [
        "getMany",
        "has",
        "lifetime",
        "page",
        "count",
        "allocateIds",
        "usage",
        "snapshot",
        "snapshots",
        "rollback",
        "destroySnapshot",
      ],
    });
  }

  /** @internal */
  constructor(name: string, parts: ItemsParts<T>, reporter?: CallReporter) {
    this.#reporter = reporter;
    this.name = name;
    this.#parts = parts;
    this.#codec = codecOf(parts.encoding);
    this.#view = readingView(new ItemReads(parts, reporter), this.#codec);
    this.#writes = new Writes(parts);
  }

  /** For adapters, whose calls a program cannot correct: the same handle without the checks for mistakes. @internal */
  unchecked(): Items<T> {
    return new Items(this.name, { ...this.#parts, checks: undefined }, this.#reporter);
  }

  /** The option `durability` of this handle. `db.status()` shows whether "relaxed" is honoured. */
  get durability(): Durability {
    return this.#parts.durability;
  }

  /** Returns the value of a key, or undefined if the key does not exist. */
  get<Value extends T = T>(key: string, options?: SignalOptions): NoInfer<Promise<Value | undefined>>;
  get<_ extends T = T>(key: string, options?: SignalOptions): Promise<T | undefined>;
  get(key: string, options?: SignalOptions): Promise<T | undefined> {
    // Not an async function, which would slow a cached read by a tenth.
    try {
      this.#parts.checks?.plain(Items.prototype, "get");
      return this.#view.get(keyOf(key), onlySignal(options));
    } catch (error) {
      const refusal = Promise.reject(error);
      return this.#reporter?.run("get", "other", () => refusal) ?? refusal;
    }
  }

  /** Returns the values of several keys, in the order of `keys`. To read them at one point in time, use a {@link transaction}. */
  getMany<Value extends T = T>(
    keys: readonly string[],
    options?: SignalOptions,
  ): NoInfer<Promise<(Value | undefined)[]>>;
  getMany<_ extends T = T>(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]>;
  async getMany(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]> {
    this.#parts.checks?.plain(Items.prototype, "getMany");
    return await this.#view.getMany(keysOf(keys), onlySignal(options));
  }

  /** True if the key has a value. */
  async has(key: string, options?: SignalOptions): Promise<boolean> {
    this.#parts.checks?.plain(Items.prototype, "has");
    return (await this.#view.lifetime(keyOf(key), onlySignal(options))) !== undefined;
  }

  /** Returns the remaining lifetime of an item, or undefined if the key does not exist. */
  async lifetime(key: string, options?: SignalOptions): Promise<ItemLifetime | undefined> {
    this.#parts.checks?.plain(Items.prototype, "lifetime");
    return await this.#view.lifetime(keyOf(key), onlySignal(options));
  }

  /** Stores a value. */
  put(key: string, value: T, options?: SetOptions): Promise<void> {
    return settling(() => {
      this.#parts.checks?.plain(Items.prototype, "put", options);
      this.#parts.onDecodedUse?.();
      return this.#writes.put(keyOf(key), encodeWith(this.#codec, value), setOptionsOf(options));
    });
  }

  /** Deletes a key. It need not exist. */
  delete(key: string, options?: SignalOptions): Promise<void> {
    return settling(() => {
      this.#parts.checks?.plain(Items.prototype, "delete");
      return this.#writes.delete(keyOf(key), onlySignal(options));
    });
  }

  /** Applies all changes atomically. A change without the field `value` deletes its key. */
  batch(changes: readonly ItemChange<T>[], options?: SignalOptions): Promise<void> {
    return settling(() => {
      this.#parts.checks?.plain(Items.prototype, "batch");
      const own = changesOf(changes);
      for (const change of changes) this.#parts.checks?.given(Items.prototype, "batch", change);
      const encoded = own.map((change) => ({ ...change, value: this.#given(change.value) }));
      return this.#writes.batch(encoded, onlySignal(options));
    });
  }

  /**
   * Writes `value` if the key holds `expected`, and returns false otherwise.
   * For both arguments, undefined means that the key does not exist. Values are compared as `get` returns them, and the order of fields does not count.
   */
  compareAndSet(
    key: string,
    expected: T | undefined,
    value: T | undefined,
    options?: SetOptions,
  ): Promise<boolean> {
    return settling(() => {
      this.#parts.checks?.plain(Items.prototype, "compareAndSet", options);
      const values = { expected: expectationOf(this.#codec, expected), encoded: this.#given(value) };
      return this.#writes.compareAndSet(keyOf(key), values, setOptionsOf(options));
    });
  }

  /**
   * Adds an integer to a counter, and resolves with the new value. A missing key starts at 0 and gets the lifetime given in `options`.
   * An existing key keeps its lifetime.
   */
  increment(
    key: string,
    by?: number,
    options?: CountOptions & { readonly withLifetime?: false },
  ): Promise<number>;
  /**
   * Adds an integer to an expiring counter, and resolves with the new value and the remaining lifetime, for example for a rate limiter.
   * The type relies on the key having a lifetime: if another call has made it permanent, the result has none.
   */
  increment(key: string, by: number | undefined, options: ExpiringCountOptions): Promise<ExpiringCount>;
  /** Adds an integer to a counter, and resolves with the new value and the remaining lifetime, if it has one. */
  increment(key: string, by: number | undefined, options: TimedCountOptions): Promise<TimedCount>;
  increment(key: string, by?: number, options?: CountOptions): Promise<number | TimedCount> {
    return settling<number | TimedCount>(() => {
      this.#parts.checks?.plain(Items.prototype, "increment", options);
      if (options === undefined) return this.#writes.increment(keyOf(key), by);
      const { withLifetime, ...own } = incrementOptionsOf(options);
      return this.#writes[withLifetime === true ? "incrementTimed" : "increment"](keyOf(key), by, own);
    });
  }

  /** Gives an item a new lifetime, and keeps its value; `{}` makes it permanent. False if there is no such item. */
  setLifetime(key: string, options: CountOptions): Promise<boolean> {
    return settling(() => {
      objectWith()("options", options);
      this.#parts.checks?.plain(Items.prototype, "setLifetime", options);
      return this.#writes.setLifetime(keyOf(key), countOptionsOf(options));
    });
  }

  /** The current time of the clock by which items expire, in milliseconds since 1970. @internal */
  wallMs(): number {
    return this.#parts.scope.shared.wallMs();
  }

  /** For adapters: reads and writes one key in one step, in the order of the calls. `update` may run several times. @internal */
  update<R>(key: string, update: (item: Transaction<T>) => Promise<R>, updating: Updating = {}): Promise<R> {
    return this.#writes.update([key], update, updating);
  }

  /**
   * Allocates `count` consecutive ids, and resolves with the first. The dataset never returns an id twice.
   * Ids increase from call to call, unless `pooled` is set.
   */
  async allocateIds(count: number, options?: AllocateIdsOptions): Promise<bigint> {
    checkIdCount(count);
    const own = strictOptionsOf(options, IDS_OPTIONS);
    // A retry after rejoining is safe: it only leaves a gap in the ids.
    const { scope, dataset } = this.#parts;
    return await scope.write(() =>
      scope.shared.change(dataset, (items) => items.allocateIds(count, own), own.signal),
    );
  }

  /** Iterates over the items in key order, as they were when the iteration began. A scan does not block writers. */
  scan<Value extends T = T>(
    options?: KeyRangeOptions,
  ): NoInfer<AsyncGenerator<EncodedEntry<Value>, void, void>>;
  scan<_ extends T = T>(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void>;
  scan(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void> {
    this.#parts.onDecodedUse?.();
    const scan = scanOf(this.#view, options, () =>
      this.#parts.checks?.plain(Items.prototype, "scan", options),
    );
    // A wrapping generator costs time for each item, so it is used only for tracing. The scan annotates its errors
    // itself.
    return this.#reporter?.isTraced === true ? this.#reporter.steps("scan", scan) : scan;
  }

  /** The items of a scan as an array. For the next page, pass the last key as `after`, or as `before` with `reverse`. */
  page<Value extends T = T>(options: PageOptions): NoInfer<Promise<EncodedEntry<Value>[]>>;
  page<_ extends T = T>(options: PageOptions): Promise<EncodedEntry<T>[]>;
  page(options: PageOptions): Promise<EncodedEntry<T>[]> {
    this.#parts.onDecodedUse?.();
    return settling(() => {
      this.#parts.checks?.plain(Items.prototype, "page", options);
      return pageOf({ scan: (range) => scanOf(this.#view, range) }, options);
    });
  }

  /** Like {@link scan}, but yields only the keys, and decodes no value. */
  keys(options?: KeyRangeOptions): AsyncGenerator<string, void, void> {
    const view = readingView(new ItemReads(this.#parts), UNREAD);
    const keys = keysOfScan(
      scanOf(view, options, () => this.#parts.checks?.plain(Items.prototype, "keys", options)),
    );
    return this.#reporter?.isTraced === true ? this.#reporter.steps("keys", keys) : keys;
  }

  /** The number of items that a scan would find. It takes as long as that scan. */
  async count(options?: KeyRangeOptions): Promise<number> {
    this.#parts.checks?.plain(Items.prototype, "count", options);
    return await this.#view.count(rangeOf(options));
  }

  /** Deletes the items that a scan finds, and resolves with their number. It is atomic only within a {@link transaction}. */
  deleteRange(options: KeyRangeOptions): Promise<number> {
    return settling(() => {
      this.#parts.checks?.plain(Items.prototype, "deleteRange", options);
      return this.#writes.deleteRange(rangeOf(options));
    });
  }

  /**
   * Calls `run` in a transaction: all its reads and writes take effect at a single point in time.
   * `run` may be called several times, so it must have no side effects.
   */
  async transaction<R>(
    run: (transaction: Transaction<T>) => R | Promise<R>,
    options?: SignalOptions,
  ): Promise<R> {
    this.#parts.checks?.plain(Items.prototype, "transaction");
    return await transact(this.#parts, run, onlySignal(options));
  }

  /**
   * Reports every put and deletion by any process, exactly once and in the same order for all watchers.
   * The process stays alive until the watch ends.
   */
  watch<Value extends T = T>(options?: KeyWatchOptions): NoInfer<Watcher<WatchEvent<string, Value>>>;
  watch<_ extends T = T>(options?: KeyWatchOptions): Watcher<WatchEvent<string, T>>;
  watch(options?: KeyWatchOptions): Watcher<WatchEvent<string, T>> {
    this.#parts.onDecodedUse?.();
    const watcher = this.#view.watch(strictOptionsOf(options, WATCH_OPTIONS));
    return this.#reporter === undefined ? watcher : streamOfCall("watch", watcher);
  }

  /** The limit of this dataset and how much of it is used; undefined if it has none. */
  async usage(options?: SignalOptions): Promise<DatasetUsage | undefined> {
    const signal = onlySignal(options);
    const { scope, line, limit } = this.#parts;
    return await scope.write(
      async () => limit && (await line.afterWrites(() => limit.usage(signal), signal)),
    );
  }

  /** Takes a named snapshot of the current state of this dataset. */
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
    return new PastItems(this.#parts, snapshot, this.#reporter);
  }

  /** Atomically replaces the content of the dataset with that of a snapshot. Writes by other processes fail during the rollback. */
  async rollback(snapshot: string, options?: SignalOptions): Promise<void> {
    const signal = onlySignal(options);
    const rollBackAndCount = async (): Promise<void> => {
      await rollBack(this.#parts, snapshot, signal);
      await this.#parts.limit?.recount(signal);
    };
    await this.#writes.alone({}, rollBackAndCount, signal);
  }

  /** Permanently deletes a snapshot. */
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
