/*
 * The calls on items, for the datasets, views, snapshots and transactions of members and clients. Each call passes its guard, checks its
 * options, encodes its values, and goes to the port.
 */
import {
  andThen,
  checkFunction,
  type MaybePromise,
  signalOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import {
  type Bytes,
  copyOf,
  deletedRangeOf,
  type Entry,
  type ItemLifetime,
  itemRangeOf,
  type ItemRangeOptions,
  type KeyPort,
  ownEntryOf,
  type PartPort,
  type PutOptions,
  putOptionsOf,
  type ReadPort,
  type DatasetScanOptions as ScanOptions,
  scanOptionsOf,
  type Watcher,
  type WatchOptions,
  type WriteOptions,
  writeOptionsOf,
} from "@holdfast/item-store/internal";
import { checkStep } from "../calls/counters.ts";
import type { ByteTypes, ItemTypes, PartOptions, TransactionCalls } from "../values/item-types.ts";
import { decodeEntry, decodeLent, decodeValue, decodeValues, decodeWatcher } from "../values/decoding.ts";
import { expectationOf } from "../values/expectation.ts";
import { type GatedCodec, settled } from "../values/value-gate.ts";
import { type CallGuard, UNGUARDED } from "./guard.ts";
import { changesOf, encodeValue, type Handle, HANDLES, stepsOf } from "./handle.ts";

type Signal = AbortSignal | undefined;
type Reader = Handle<ReadPort, CallGuard>;

/** The reads that every kind of handle has. */
export class ItemReads<T extends ItemTypes> {
  readonly #handle: Reader;

  /** @internal */
  constructor(handle: Reader) {
    this.#handle = handle;
  }

  /**
   * Returns the value of a key, or undefined if the key does not exist.
   *
   * @throws {@link KeyTooLongError} `ERR_HOLDFAST_KEY_TOO_LONG` when the key is empty or has more than 1,024 bytes.
   */
  get(key: T["key"], options?: SignalOptions): Promise<T["found"] | undefined> {
    const handle = this.#handle;
    return handle.guard.call("get", undefined, () => {
      const signal = signalOf(options);
      return handle.guard.inTurn({ signal }, (own) => valueOf(handle, own, signal), key);
    });
  }

  /** Returns the values that `keys` have at one point in time, in the same order, with undefined for a missing key. */
  getMany(keys: readonly T["key"][], options?: SignalOptions): Promise<(T["found"] | undefined)[]> {
    const handle = this.#handle;
    const read = (): MaybePromise<unknown[]> => {
      const signal = signalOf(options);
      return handle.guard.inTurn({ signal }, (own) => valuesOf(handle, own, signal), keys);
    };
    return handle.guard.call("getMany", undefined, read, keys);
  }

  /**
   * Iterates over items in key order, as they were at the first call of `next`. A scan never blocks writers, however slow it is.
   *
   * @throws {@link ScanExpiredError} `ERR_HOLDFAST_SCAN_EXPIRED` when the volume needs the space of items replaced since the scan began.
   * @throws {@link ClientError} `ERR_HOLDFAST_SCAN_INTERRUPTED` if a client's session ends after the first items.
   */
  scan(options?: ScanOptions): AsyncGenerator<T["entry"], void, void> {
    const handle = this.#handle;
    return stepsOf(() => {
      handle.guard.check("scan", options);
      const range = scanOptionsOf(options);
      return handle.guard.inTurn(range, (own) => entriesOf(handle, own), range);
    });
  }

  /** Counts the items that a scan with these options would return. It reads the same rows as that scan, but builds no keys or values. */
  count(options?: ItemRangeOptions): Promise<number> {
    const { port, guard } = this.#handle;
    return guard.call("count", options, () => {
      const range = itemRangeOf(options);
      return guard.inTurn(range, (own) => port.count(own), range);
    });
  }
}

/** The calls that are the same within a transaction and outside. */
export class KeyCalls<T extends ItemTypes> extends ItemReads<T> {
  readonly #handle: Handle<KeyPort, CallGuard>;

  /** @internal */
  constructor(handle: Handle<KeyPort, CallGuard>) {
    super(handle);
    this.#handle = handle;
  }

  /** Returns the remaining lifetime of an item, or undefined if the key does not exist. */
  lifetime(key: T["key"], options?: SignalOptions): Promise<ItemLifetime | undefined> {
    const { port, guard } = this.#handle;
    return guard.call("lifetime", undefined, () => {
      const signal = signalOf(options);
      return guard.inTurn({ signal }, (own) => port.lifetime(own, signal), key);
    });
  }

  /**
   * Atomically adds an integer to the counter stored under a key as decimal text, and resolves with the sum. A missing key counts as 0 and gets the
   * lifetime given in `options`. An existing item keeps its lifetime.
   *
   * @throws {@link CounterError} `ERR_HOLDFAST_NOT_A_COUNTER`, `ERR_HOLDFAST_COUNTER_OVERFLOW`.
   */
  increment(key: T["key"], by: number = 1, options?: WriteOptions): Promise<number> {
    const { port, guard } = this.#handle;
    return guard.call("increment", options, () => {
      const given = writeOptionsOf(options);
      checkStep("by", by);
      const turn = { signal: given.signal, storing: [guard] };
      return guard.inTurn(turn, (own) => port.increment(own, by, given), key);
    });
  }

  /** Deletes the items that a scan with these options returns, and resolves with their count. The call is not atomic: repeat it after a failure. */
  deleteRange(options: ItemRangeOptions): Promise<number> {
    const { port, guard } = this.#handle;
    return guard.call("deleteRange", options, () => {
      const range = deletedRangeOf(options);
      return guard.inTurn(range, (own) => port.deleteRange(own), range);
    });
  }
}

/** The calls on the items of a dataset or a view. */
export class ItemCalls<T extends ItemTypes> extends KeyCalls<T> {
  readonly #handle: Handle;

  /** @internal */
  constructor(handle: Handle) {
    super(handle);
    this.#handle = handle;
    HANDLES.set(this, handle);
  }

  /** Writes a value, and resolves once it is durable, even across a fail-over. Replaces or clears the item's lifetime unless `keepLifetime` is set. */
  put(key: T["key"], value: T["given"], options?: PutOptions): Promise<void> {
    const { port, guard } = this.#handle;
    return guard.call("put", options, async () => {
      const given = putOptionsOf(options);
      const put = (own: Bytes, encoded: Bytes): Promise<unknown> => port.put(own, encoded, given);
      await guard.inTurn(
        { signal: given.signal, storing: [guard] },
        put,
        key,
        encodeValue(this.#handle, value),
      );
    });
  }

  /** Deletes one key. A missing key is not an error. */
  delete(key: T["key"], options?: SignalOptions): Promise<void> {
    const { port, guard } = this.#handle;
    return guard.call("delete", undefined, async () => {
      const signal = signalOf(options);
      await guard.inTurn({ signal }, (own) => port.write([{ key: own }], signal), key);
    });
  }

  /** Applies all changes atomically. */
  batch(changes: readonly T["change"][], options?: SignalOptions): Promise<void> {
    const { port, guard } = this.#handle;
    const handleOf = (dataset: unknown, name: string): Handle => {
      const named = dataset === undefined ? port : (HANDLES.get(Object(dataset))?.port ?? port);
      if (named === port || (named.dataset.id === port.dataset.id && named.opening === port.opening))
        return this.#handle;
      throw new TypeError(`${name}.dataset is another dataset: volume.batch() writes to several`);
    };
    const write = async (): Promise<void> => {
      const [signal, checked] = [signalOf(options), changesOf(changes, handleOf)];
      await guard.inTurn({ signal, storing: [guard] }, (own) => port.write(own, signal), checked);
    };
    return guard.call("batch", changes, write, changes);
  }

  /**
   * Atomically writes `value` if the key holds `expected`, and returns false otherwise. In both arguments, undefined means that the key is absent.
   * A view compares what the values decode to, and the order of an object's fields does not count.
   */
  compareAndSet(
    key: T["key"],
    expected: T["given"] | undefined,
    value: T["given"] | undefined,
    options?: PutOptions,
  ): Promise<boolean> {
    const { port, guard, codec } = this.#handle;
    return guard.call("compareAndSet", options, () => {
      const given = putOptionsOf(options);
      const expectation = codec && expectationOf(codec, expected);
      const before =
        expectation !== undefined || expected === undefined
          ? undefined
          : encodeValue({}, expected, "expected");
      const after = value === undefined ? undefined : encodeValue(this.#handle, value);
      const compare = (own: Bytes, present: Bytes | undefined, next: Bytes | undefined): Promise<boolean> =>
        expectation?.swapIn({
          get: async () => await port.view(own, copyOf, given.signal),
          swap: (bytes) => port.compareAndSet(own, bytes, next, given),
        }) ?? port.compareAndSet(own, present, next, given);
      return guard.inTurn({ signal: given.signal, storing: [guard] }, compare, key, before, after);
    });
  }

  /**
   * Calls `run` in a transaction: all its reads and writes take effect at a single point in time. `run` may be called several times, so it must have
   * no side effects outside the transaction.
   *
   * @throws {@link ConflictError} `ERR_HOLDFAST_CONFLICT` when concurrent writes conflicted with its reads in every attempt.
   */
  transaction<R>(run: (transaction: TransactionCalls<T>) => Promise<R>, options?: SignalOptions): Promise<R> {
    const { port, guard, codec } = this.#handle;
    return guard.call("transaction", undefined, () => {
      checkFunction("run", run);
      const signal = signalOf(options);
      const transact = (): Promise<R> =>
        port.transaction((part) => {
          const attempt = guard.attempt(signal);
          return attempt.run(run, partOf<T>({ port: part, guard: attempt.of(guard), codec }));
        }, signal);
      return guard.inTurn({ signal }, transact);
    });
  }

  /**
   * Reports every put and deletion by any member exactly once, in the same order for all watchers, even across fail-overs.
   *
   * @throws {@link WatchExpiredError} `ERR_HOLDFAST_WATCH_EXPIRED` when changes would be missed: watch without `from`, and reread the items.
   * @example
   * for await (const { key, value } of settings.watch({ prefix: "mail/" })) apply(key, value);
   */
  watch(options?: WatchOptions): Watcher<T["event"]> {
    const { port, codec } = this.#handle;
    const watcher = port.watch(options);
    return codec === undefined
      ? watcher
      : decodeWatcher(codec, watcher, () => settled(codec, options?.signal));
  }
}

/** The calls of a port in bytes, without a guard. */
export function keyCallsOf(port: KeyPort): KeyCalls<ByteTypes> {
  return new KeyCalls({ port, guard: UNGUARDED });
}

/** The port behind each part of a transaction. */
export const PART_PORT: unique symbol = Symbol("port");

/** Creates a transaction's calls for one dataset or view. They do not depend on `this`, so a body may destructure them. */
export function partOf<T extends ItemTypes = ByteTypes>(
  handle: Handle<PartPort, CallGuard>,
): TransactionCalls<T> {
  const [{ port, guard }, calls] = [handle, new KeyCalls<T>(handle)];
  const part: TransactionCalls<T> & { readonly [PART_PORT]: PartPort } = {
    get: (key, options) => calls.get(key, withoutIndex(options)),
    getMany: (keys, options) => calls.getMany(keys, withoutIndex(options)),
    lifetime: (key, options) => calls.lifetime(key, withoutIndex(options)),
    scan: (options) => calls.scan(options),
    count: (options) => calls.count(options),
    increment: (key, by, options) => calls.increment(key, by, options),
    deleteRange: (options) => calls.deleteRange(options),
    put(key, value, options) {
      guard.check("put", options);
      port.put(key, encodeValue(handle, value), putOptionsOf(options));
    },
    delete(key, options) {
      signalOf(withoutIndex(options));
      port.delete(key);
    },
    [PART_PORT]: port,
  };
  return part;
}

function withoutIndex(options: PartOptions | undefined): SignalOptions | undefined {
  return typeof options === "number" ? undefined : options;
}

function valueOf({ port, codec }: Reader, key: Bytes, signal: Signal): unknown {
  if (codec === undefined) return port.view(key, copyOf, signal);
  if (codec.gate?.isClosed() !== true) return port.view(key, (lent) => decodeLent(codec, key, lent), signal);
  return andThen(port.view(key, copyOf, signal), (value) =>
    andThen(value && settled(codec, signal), () => decodeValue(codec, key, value)),
  );
}

function valuesOf({ port, codec }: Reader, keys: readonly Bytes[], signal: Signal): MaybePromise<unknown[]> {
  const read = port.getMany(keys, signal);
  if (codec === undefined) return read;
  return andThen(read, (values) =>
    andThen(values.some(Boolean) ? settled(codec, signal) : undefined, () =>
      decodeValues(codec, keys, values),
    ),
  );
}

function entriesOf({ port, codec }: Reader, range: ScanOptions): AsyncGenerator<unknown, void, void> {
  if (codec === undefined) return port.scan(range, ownEntryOf);
  if (codec.gate?.isClosed() !== true) return port.scan(range, (entry) => decodeEntry(codec, entry));
  return settledEntries(codec, port.scan(range, ownEntryOf), range.signal);
}

async function* settledEntries(
  codec: GatedCodec<unknown>,
  entries: AsyncIterable<Entry>,
  signal: Signal,
): AsyncGenerator<unknown, void, void> {
  for await (const entry of entries) yield andThen(settled(codec, signal), () => decodeEntry(codec, entry));
}
