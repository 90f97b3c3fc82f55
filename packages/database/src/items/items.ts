/*
 * The facade of one dataset, with text keys and decoded values. It checks and encodes the arguments, once, and hands the call to its runner.
 *
 * Each read takes an optional type, as in `get<User>(key)`, and has a second, unreachable overload. That lets a program implement the read
 * without generics, as a test's fake does. The fake's parameters get their types only if both overloads have equal type parameters.
 */
import {
  andThen,
  asCursor,
  checkSignal,
  checkText,
  type MaybePromise,
  objectWith,
  type OptionChecks,
  optionsOf,
  settling,
  signalOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import {
  ABORT_OPTIONS,
  type AbortOptions,
  type AllocateIdsOptions,
  type Bytes,
  checkIdCount,
  type Durability,
  encodeChanges,
  type Entry,
  IDS_OPTIONS,
  type ItemLifetime,
  pastOf,
  type SnapshotInfo,
  type Watcher,
  type WatchEvent,
} from "@holdfast/item-store/internal";
import {
  type Codec,
  decodeEntry,
  decodeKey,
  decodeLent,
  decodeWatcher,
  type EncodedEntry,
  encodeWith,
  expectationOf,
  MemberItems,
} from "@holdfast/datasets/internal";
import { pendingCalls } from "@holdfast/memory-budget";
import { outsideMigration, refusalInMigration } from "@holdfast/mistakes";
import {
  changeOf,
  INCREMENT_OPTIONS,
  type ItemChange,
  keysOf,
  requireKey,
  timedOptionsOf,
} from "./arguments.ts";
import { errorOfCall, failing, scanOrRefusal, streamOfCall } from "../calls/call-errors.ts";
import type { CallReporter, Counting } from "../calls/call-reporter.ts";
import { withinCall } from "../calls/within-call.ts";
import { lastingWatch } from "./lasting-watch.ts";
import {
  COUNT_OPTIONS,
  SET_OPTIONS,
  type CountOptions,
  type ExpiringCountOptions,
  type KeyRangeOptions,
  type PageOptions,
  pageRangeOf,
  rangeOf,
  type SetOptions,
  type TimedCountOptions,
} from "../calls/options.ts";
import { destroySnapshot, lastingSnapshot, PastItems, rollBack, takeSnapshot } from "./past.ts";
import { checkReplaces, type ReplacingOptions } from "../handle/replacing.ts";
import { Runner } from "../calls/runner.ts";
import { transact } from "../transactions/transaction.ts";
import {
  type DatasetUsage,
  type ItemsParts,
  JOIN,
  type Joinable,
  type Joining,
  type Transaction,
} from "../transactions/transaction-types.ts";
import { uncheckedParts } from "./unchecked-parts.ts";
import { type ExpiringCount, ownValueOf, type TimedCount, type Updating, Writes } from "./writes.ts";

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
  readonly #runner: Runner;
  readonly #writes: Writes<T>;
  readonly #codec: Codec<T>;
  readonly #reporter: CallReporter | undefined;
  #withinCall: Items<T> | undefined;

  /** @internal */
  constructor(name: string, parts: ItemsParts<T>, reporter?: CallReporter) {
    this.#reporter = reporter;
    this.name = name;
    this.#parts = parts;
    this.#codec = parts.encoding;
    this.#runner = new Runner(parts, reporter);
    this.#writes = new Writes(parts);
  }

  /** See `adapterItemsOf`. @internal */
  unchecked(): Items<T> {
    return new Items(this.name, uncheckedParts(this.#parts), this.#reporter);
  }

  /** See `AdapterItems`. @internal */
  asOneCall<R>(work: (items: Items<T>) => Promise<R>): Promise<R> {
    const items = (this.#withinCall ??= new Items(this.name, withinCall(this.#parts), this.#reporter));
    return this.#parts.scope.call(() => work(items));
  }

  /** The option `durability` of this handle. `db.status()` shows whether "relaxed" is honoured. */
  get durability(): Durability {
    return this.#parts.durability;
  }

  /** Returns the value of a key, or undefined if the key does not exist. */
  get<Value extends T = T>(key: string, options?: SignalOptions): NoInfer<Promise<Value | undefined>>;
  get<_ extends T = T>(key: string, options?: SignalOptions): Promise<T | undefined>;
  get(key: string, options?: SignalOptions): Promise<T | undefined> {
    // `get` does its checks and reporting inline. The usual wrapper `#call` and its closures would slow a cached read
    // by a tenth.
    const refusal =
      pendingCalls.weight >= pendingCalls.limit && this.#reporter && pendingCalls.refusal("get", errorOfCall);
    if (refusal) return refusal;
    let value: MaybePromise<T | undefined>;
    try {
      this.#parts.checks?.plain("get");
      requireKey(key);
      const signal = signalOf(options);
      const decode = (lent: Uint8Array | undefined): T | undefined => decodeLent(this.#codec, key, lent);
      value = this.#runner.read(key, (port) => port.view(key, decode, signal), signal);
    } catch (error) {
      value = Promise.reject(error);
    }
    return this.#runner.report("get", value);
  }

  /** Returns the values that several keys have at one point in time, in the order of `keys`. */
  getMany<Value extends T = T>(
    keys: readonly string[],
    options?: SignalOptions,
  ): NoInfer<Promise<(Value | undefined)[]>>;
  getMany<_ extends T = T>(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]>;
  getMany(given: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]> {
    return this.#call("getMany", "other", undefined, () => {
      const [keys, signal] = [keysOf(given), signalOf(options)];
      const values = this.#runner.read(keys, (port) => port.getMany(keys, signal, true), signal);
      return andThen(values, (found) =>
        found.map((value, index) => decodeLent(this.#codec, keys[index] ?? "", value)),
      );
    });
  }

  /** True if the key has a value. */
  has(key: string, options?: SignalOptions): Promise<boolean> {
    return this.#call("has", "other", undefined, () => {
      const [own, signal] = [requireKey(key), signalOf(options)];
      return this.#runner.read(own, (port) => port.view(own, (lent) => lent !== undefined, signal), signal);
    });
  }

  /** Returns the remaining lifetime of an item, or undefined if the key does not exist. */
  lifetime(key: string, options?: SignalOptions): Promise<ItemLifetime | undefined> {
    return this.#call("lifetime", "other", undefined, () => {
      const [own, signal] = [requireKey(key), signalOf(options)];
      return this.#runner.read(own, (port) => port.lifetime(own, signal), signal);
    });
  }

  /** Stores a value. */
  put(key: string, value: T, options?: SetOptions): Promise<void> {
    return this.#call("put", "write", options, () => {
      this.#parts.onDecodedUse?.();
      return this.#writes.put(
        requireKey(key),
        encodeWith(this.#codec, value),
        timedOptionsOf(options, SET_OPTIONS),
      );
    });
  }

  /** Deletes a key. It need not exist. */
  delete(key: string, options?: SignalOptions): Promise<void> {
    return this.#call("delete", "write", undefined, () => {
      return this.#writes.delete(requireKey(key), signalOf(options));
    });
  }

  /** Applies all changes atomically. A change without the field `value` deletes its key. */
  batch(changes: readonly ItemChange<T>[], options?: SignalOptions): Promise<void> {
    return this.#call("batch", "write", changes, () => {
      const encoded = encodeChanges(changes, (change, index) => {
        const { key, value, expiresMs, expiresAtMs, ephemeral } = changeOf(change, `changes[${index}]`);
        const bytes = this.#given(value);
        return {
          key,
          value: bytes === undefined ? undefined : ownValueOf(bytes),
          expiresMs,
          expiresAtMs,
          ephemeral,
        };
      });
      return this.#writes.batch(encoded, signalOf(options));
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
    return this.#call("compareAndSet", "transaction", options, () => {
      const values = { expected: expectationOf(this.#codec, expected), encoded: this.#given(value) };
      return this.#writes.compareAndSet(requireKey(key), values, timedOptionsOf(options, SET_OPTIONS));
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
    return this.#call<number | TimedCount>("increment", "transaction", options, () => {
      const timed = timedOptionsOf<CountOptions & { readonly withLifetime?: boolean }>(
        options,
        INCREMENT_OPTIONS,
      );
      if (timed === undefined) return this.#writes.increment(requireKey(key), by);
      const { withLifetime, ...own } = timed;
      return this.#writes[withLifetime === true ? "incrementTimed" : "increment"](requireKey(key), by, own);
    });
  }

  /** Gives an item a new lifetime, and keeps its value; `{}` makes it permanent. False if there is no such item. */
  setLifetime(key: string, options: CountOptions): Promise<boolean> {
    return this.#call("setLifetime", "transaction", options, () => {
      objectWith()("options", options);
      return this.#writes.setLifetime(requireKey(key), timedOptionsOf(options, COUNT_OPTIONS));
    });
  }

  /** See `AdapterItems`. @internal */
  wallMs(): number {
    return this.#parts.scope.shared.wallMs();
  }

  /** See `AdapterItems`. @internal */
  update<R>(key: string, update: (item: Transaction<T>) => Promise<R>, updating: Updating = {}): Promise<R> {
    const begin = (): Promise<R> =>
      settling(() => {
        checkNotInMigration("update");
        return this.#writes.update([key], update, updating);
      });
    return this.#reporter?.run("update", "transaction", begin) ?? begin();
  }

  /**
   * Allocates `count` consecutive ids, and resolves with the first. The dataset never returns an id twice.
   * Ids increase from call to call, unless `pooled` is set.
   */
  allocateIds(count: number, options?: AllocateIdsOptions): Promise<bigint> {
    return this.#report("allocateIds", async () => {
      checkIdCount(count);
      const own = optionsOf(options, IDS_OPTIONS);
      // A retry after rejoining is safe: it only leaves a gap in the ids.
      const { scope, dataset } = this.#parts;
      return await scope.write(() =>
        scope.shared.change(dataset, (port) => new MemberItems(port).allocateIds(count, own), own.signal),
      );
    });
  }

  /** Iterates over the items in key order, as they were when the iteration began. A scan does not block writers. */
  scan<Value extends T = T>(
    options?: KeyRangeOptions,
  ): NoInfer<AsyncGenerator<EncodedEntry<Value>, void, void>>;
  scan<_ extends T = T>(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void>;
  scan(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void> {
    this.#parts.onDecodedUse?.();
    return this.#scan("scan", options, (entry) => decodeEntry(this.#codec, entry));
  }

  /** The items of a scan as an array. For the next page, pass the last key as `after`, or as `before` with `reverse`. */
  page<Value extends T = T>(options: PageOptions): NoInfer<Promise<EncodedEntry<Value>[]>>;
  page<_ extends T = T>(options: PageOptions): Promise<EncodedEntry<T>[]>;
  page(options: PageOptions): Promise<EncodedEntry<T>[]> {
    this.#parts.onDecodedUse?.();
    return this.#call("page", "other", options, () =>
      this.#runner.page(pageRangeOf(options), (entry) => decodeEntry(this.#codec, entry)),
    );
  }

  /** Like {@link scan}, but yields only the keys, and decodes no value. */
  keys(options?: KeyRangeOptions): AsyncGenerator<string, void, void> {
    return this.#scan("keys", options, ({ key }) => decodeKey(key));
  }

  /** The number of items that a scan would find. It takes as long as that scan. */
  count(options?: KeyRangeOptions): Promise<number> {
    return this.#call("count", "other", options, () => this.#runner.count(rangeOf(options)));
  }

  /** Deletes the items that a scan finds, and resolves with their number. It is atomic only within a {@link transaction}. */
  deleteRange(options: KeyRangeOptions): Promise<number> {
    return this.#call("deleteRange", "write", options, () => {
      return this.#writes.deleteRange(rangeOf(options));
    });
  }

  /**
   * Calls `run` in a transaction: all its reads and writes take effect at a single point in time.
   * `run` may be called several times, so it must have no side effects.
   */
  transaction<R>(run: (transaction: Transaction<T>) => R | Promise<R>, options?: SignalOptions): Promise<R> {
    return this.#call("transaction", "transaction", undefined, () =>
      transact(this.#parts, run, signalOf(options)),
    );
  }

  /**
   * Reports every put and deletion by any process, exactly once and in the same order for all watchers.
   * The process stays alive until the watch ends.
   */
  watch<Value extends T = T>(options?: KeyWatchOptions): NoInfer<Watcher<WatchEvent<string, Value>>>;
  watch<_ extends T = T>(options?: KeyWatchOptions): Watcher<WatchEvent<string, T>>;
  watch(options?: KeyWatchOptions): Watcher<WatchEvent<string, T>> {
    this.#parts.checks?.given("watch");
    this.#parts.onDecodedUse?.();
    const watcher = decodeWatcher(this.#codec, lastingWatch(this.#parts, optionsOf(options, WATCH_OPTIONS)));
    return this.#reporter === undefined ? watcher : streamOfCall("watch", watcher);
  }

  /** The limit of this dataset and how much of it is used; undefined if it has none. */
  usage(options?: SignalOptions): Promise<DatasetUsage | undefined> {
    return this.#report("usage", async () => {
      const signal = signalOf(options);
      const { scope, line, limit } = this.#parts;
      const read = async (): Promise<DatasetUsage | undefined> =>
        limit && (await line.afterWrites(() => limit.usage(signal), signal));
      // It needs transactions on the ledger, but changes nothing that a program can read.
      return await outsideMigration(() => scope.write(read));
    });
  }

  /**
   * Takes a named snapshot of the current state of this dataset. On a database that is only "main", so there the call is refused if "main" is
   * empty and another dataset, a collection, a queue or a store exists.
   */
  snapshot(name: string, options?: SignalOptions): Promise<SnapshotInfo> {
    return this.#report("snapshot", () => takeSnapshot(this.#parts, name, signalOf(options)));
  }

  /** The snapshots, oldest first. */
  snapshots(options?: SignalOptions): Promise<readonly SnapshotInfo[]> {
    return this.#report("snapshots", async () => {
      const signal = signalOf(options);
      return await this.#parts.dataset.repeat(
        async (port) => await pastOf(port).snapshots(signal),
        signal,
        this.#parts.scope,
      );
    });
  }

  /** A handle for reading a snapshot. */
  at(snapshot: string): PastItems<T> {
    return new PastItems(this.#parts, lastingSnapshot(this.#parts, snapshot), this.#reporter);
  }

  /** Atomically replaces the content of the dataset with that of a snapshot. Writes by other processes fail during the rollback. */
  rollback(snapshot: string, options?: SignalOptions): Promise<void> {
    return this.#report("rollback", async () => {
      this.#parts.checks?.plain("rollback");
      const signal = signalOf(options);
      const rollBackAndCount = async (): Promise<void> => {
        await rollBack(this.#parts, snapshot, signal);
        await this.#parts.limit?.recount(signal);
      };
      await this.#writes.alone({}, rollBackAndCount, signal);
    });
  }

  /** Permanently deletes a snapshot. */
  destroySnapshot(name: string, options?: SignalOptions): Promise<void> {
    return this.#report("destroySnapshot", async () => {
      await destroySnapshot(this.#parts, name, signalOf(options));
    });
  }

  /** @internal */
  [JOIN](joining: Joining): Transaction<T> {
    return joining.in(this.#parts, this);
  }

  /** Reports a call to metrics and traces. What `work` throws becomes a rejection. */
  #report<R>(name: keyof Items & string, work: () => Promise<R>): Promise<R> {
    return this.#reporter?.run(name, "other", () => settling(work)) ?? settling(work);
  }

  /** Like `#report`, and first checks the call for mistakes. */
  #call<R>(
    name: keyof Items & string,
    counting: Counting,
    options: object | undefined,
    work: () => MaybePromise<R>,
  ): Promise<R> {
    const begin = (): Promise<R> =>
      settling(() => {
        // The handles of adapters have no checks.
        if (this.#parts.checks !== undefined) this.#parts.checks.plain(name, options);
        else if (counting !== "other") checkNotInMigration(name);
        return work();
      });
    return this.#reporter?.run(name, counting, begin) ?? begin();
  }

  #scan<R>(
    name: "scan" | "keys",
    options: KeyRangeOptions | undefined,
    itemOf: (entry: Entry) => R,
  ): AsyncGenerator<R, void, void> {
    const refusal = this.#reporter && pendingCalls.errorOf(name, errorOfCall);
    if (refusal !== undefined) return failing(refusal);
    return scanOrRefusal(() => {
      this.#parts.checks?.plain(name, options);
      return this.#runner.scan(name, rangeOf(options), itemOf);
    });
  }

  #given(value: T | undefined): Bytes | undefined {
    this.#parts.onDecodedUse?.();
    return value === undefined ? undefined : encodeWith(this.#codec, value);
  }
}

function checkNotInMigration(call: string): void {
  const refusal = refusalInMigration(call);
  if (refusal !== undefined) throw refusal;
}

// With isolatedDeclarations, only an interface can declare a member that is named by a symbol.
export interface Items<T = unknown> extends Joinable<Transaction<T>> {}
