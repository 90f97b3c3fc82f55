/*
 * The database. Methods with an underscore are those that abstract-level calls, with encoded keys and values, while it is open.
 */
import { checkFunction } from "@holdfast/environment/internal";
import type { Bytes, Change } from "@holdfast/item-store";
import { Dataset } from "@holdfast/datasets";
import { encodeChanges, WEIGHTS } from "@holdfast/item-store/internal";
import { pendingCalls } from "@holdfast/memory-budget";
import { ClosedError } from "@holdfast/volume";
import { Volume } from "@holdfast/volume-node";
import {
  type AbstractBatchOperation,
  type AbstractBatchOptions,
  type AbstractChainedBatch,
  type AbstractDeferOptions,
  type AbstractDelOptions,
  AbstractLevel,
  type AbstractPutOptions,
} from "abstract-level";
import { Calls } from "./calls.ts";
import { checkClearOptions, clearRange } from "./clear-range.ts";
import { borrowed, type Connection, lasting } from "./connection.ts";
import { type EntryCursorOptions, EntryCursor } from "./entry-cursor.ts";
import { LevelLocationError } from "./errors.ts";
import { LevelEncodings } from "./first-write.ts";
import { batchCopier, bufferOf, canExist, type Format, inFormat, storedKey } from "./formats.ts";
import {
  importEntries,
  type ImportOptions,
  type ImportProgress,
  type ImportSource,
} from "./import-entries.ts";
import { type EntryOptions, LevelIterator } from "./level-iterator.ts";
import { LevelSnapshot } from "./level-snapshot.ts";
import { openDataset } from "./open-dataset.ts";
import type { HoldfastLevelOptions, SyncOptions } from "./options.ts";
import { Range, type RangeOptions } from "./range.ts";
import { readKeys } from "./read-keys.ts";
import type { SharedSnapshot } from "./shared-snapshot.ts";

/** Stands for the deletion of a key that cannot exist. */
const NO_CHANGE: Change = { key: "" };

interface ReadOptions {
  readonly valueEncoding: Format;
  readonly snapshot?: unknown;
}

type Operation =
  | { readonly type: "put"; readonly key: Bytes; readonly value: Bytes }
  | { readonly type: "del"; readonly key: Bytes };

/** All features but `getSync`: a read may have to wait for another process. */
const FEATURES = {
  createIfMissing: true,
  errorIfExists: true,
  has: true,
  implicitSnapshots: true,
  explicitSnapshots: true,
  signals: { iterators: true },
};

/**
 * An abstract-level database that several processes open at once. By default, every write is durable when it resolves.
 *
 * @example
 * const db = new HoldfastLevel("./db", { valueEncoding: "json" });
 * await db.put("ada", { born: 1815 });
 */
// oxlint-disable-next-line no-unsafe-declaration-merging -- the interface only widens inherited methods
export class HoldfastLevel<K = string, V = string> extends AbstractLevel<Buffer | Uint8Array | string, K, V> {
  /** The location that was passed to the constructor. */
  readonly location: string | Volume | Dataset;
  readonly #options: HoldfastLevelOptions;
  readonly #isAtomic: boolean;
  readonly #encodings: LevelEncodings;
  #opened: Calls | undefined;

  /** @param location - A folder, which is created; the path or URL of a volume; or an open volume or dataset, which the caller must close. */
  constructor(location: string | Volume | Dataset, options?: HoldfastLevelOptions<K, V>) {
    const { dataset, durability, sizeBytes, volume, splitsLargeBatches, ...common } = options ?? {};
    checkArguments(location, { dataset, durability, sizeBytes });
    super({ ...FEATURES, encodings: { utf8: true, buffer: true, view: true } }, common);
    this.#options = { dataset, durability, sizeBytes, volume };
    this.#isAtomic = splitsLargeBatches !== true;
    this.#encodings = new LevelEncodings(this, common);
    this.location = location;
  }

  /** Takes a snapshot that covers the writes of all processes. Close it after use. */
  override snapshot(options?: object): LevelSnapshot {
    // The cast is safe: the result comes from `_snapshot`.
    return super.snapshot(options) as LevelSnapshot;
  }

  /** Counts a call that waits for the opening among the pending calls. @internal */
  override deferAsync<T>(call: () => Promise<T>, options?: AbstractDeferOptions): Promise<T> {
    checkFunction("call", call);
    const refusal = pendingCalls.refusal("open");
    if (refusal !== undefined) return refusal;
    // The call counts itself once it begins.
    let weight = WEIGHTS.light + WEIGHTS.change;
    const end = (): void => {
      pendingCalls.weight -= weight;
      weight = 0;
    };
    const outcome = super.deferAsync(() => (end(), call()), options);
    pendingCalls.weight += weight;
    return outcome.finally(end);
  }

  /** Copies all entries of another Level database, such as a LevelDB folder opened by classic-level. It runs no hooks and emits no events. */
  async import(source: ImportSource, options: ImportOptions = {}): Promise<ImportProgress> {
    await this.open();
    return await importEntries(
      source,
      (changes) =>
        this.#calls.write("import", {
          changes,
          isAtomic: false,
          isSync: false,
          first: this.#encodings.ofImport,
        }),
      options,
    );
  }

  /** @internal */
  async _open(options: HoldfastLevelOptions): Promise<void> {
    this.#opened = new Calls(await connect(this.location, { ...options, ...this.#options }));
  }

  /** @internal */
  async _close(): Promise<void> {
    const opened = this.#calls;
    this.#opened = undefined;
    try {
      await opened.close();
    } catch (error) {
      // After a failed close, abstract-level treats the database as open again.
      this.#opened = opened;
      throw error;
    }
  }

  /** @internal */
  _get(key: Bytes, options: ReadOptions): Promise<Bytes | undefined> {
    // A refusal is thrown, so that abstract-level keeps nothing for the call.
    return Promise.resolve(this.#read([key], options)).then(
      ([value]) => value && inFormat(value, options.valueEncoding),
    );
  }

  /** @internal */
  async _getMany(keys: readonly Bytes[], options: ReadOptions): Promise<(Bytes | undefined)[]> {
    return (await this.#read(keys, options)).map((value) => value && inFormat(value, options.valueEncoding));
  }

  /** @internal */
  async _has(key: Bytes, options: ReadOptions): Promise<boolean> {
    return (await this.#read([key], options))[0] !== undefined;
  }

  /** @internal */
  async _hasMany(keys: readonly Bytes[], options: ReadOptions): Promise<boolean[]> {
    return (await this.#read(keys, options)).map((value) => value !== undefined);
  }

  /** @internal */
  _put(key: Bytes, value: Bytes, options: SyncOptions): Promise<unknown> {
    return this.#write("put", [{ type: "put", key, value }], options);
  }

  /** @internal */
  _del(key: Bytes, options: SyncOptions): Promise<unknown> {
    return this.#write("del", [{ type: "del", key }], options);
  }

  /** @internal */
  _batch(operations: readonly Operation[], options: SyncOptions): Promise<unknown> {
    return this.#write("batch", operations, options);
  }

  #write(call: string, operations: readonly Operation[], options: SyncOptions): Promise<unknown> {
    const copyOf = operations.length > 1 ? batchCopier() : bufferOf;
    const changeOf = (operation: Operation): Change => {
      const key = storedKey(operation.key);
      if (operation.type === "put") return { key, value: copyOf(operation.value) };
      return canExist(key) ? { key } : NO_CHANGE;
    };
    // A batch that must fit one transaction is refused as soon as it cannot, before its copy fills the heap.
    const all =
      this.#isAtomic && operations.length > 1
        ? encodeChanges(operations, changeOf)
        : operations.map(changeOf);
    const changes = all.filter((change) => change !== NO_CHANGE);
    const calls = this.#calls;
    const first = calls.hasRecorded
      ? undefined
      : this.#encodings.of(operations.filter((operation) => operation.type === "put"));
    return calls.write(call, { changes, isAtomic: this.#isAtomic, isSync: Boolean(options.sync), first });
  }

  /** @internal */
  _clear(
    options: RangeOptions & Pick<EntryCursorOptions, "limit"> & ReadOptions & SyncOptions,
  ): Promise<void> {
    checkClearOptions(options);
    return clearRange(
      this.#calls,
      { range: Range.of(options), limit: options.limit, isSync: Boolean(options.sync) },
      this.#snapshotOf(options),
    );
  }

  /** @internal */
  _iterator(
    options: RangeOptions & Omit<EntryCursorOptions, "range"> & EntryOptions & ReadOptions,
  ): LevelIterator {
    const { limit, signal } = options;
    const [calls, range] = [this.#calls, Range.of(options)];
    const cursor = new EntryCursor(
      calls,
      { range, limit, signal },
      this.#snapshotOf(options) ?? calls.view(range),
    );
    return new LevelIterator(this, options, cursor);
  }

  /** @internal */
  _snapshot(options: object): LevelSnapshot {
    return new LevelSnapshot(options, { shared: this.#calls.snapshot(), database: this });
  }

  get #calls(): Calls {
    if (this.#opened === undefined) throw new ClosedError();
    return this.#opened;
  }

  #read(keys: readonly Bytes[], options: ReadOptions): ReturnType<typeof readKeys> {
    return readKeys(this.#calls, keys.map(storedKey), this.#snapshotOf(options));
  }

  #snapshotOf({ snapshot }: ReadOptions): SharedSnapshot | undefined {
    if (snapshot === undefined || snapshot === null) return undefined;
    if (snapshot instanceof LevelSnapshot && snapshot.database === this) return snapshot.shared;
    throw new TypeError("options.snapshot must be a snapshot of this database");
  }
}

// The write methods of abstract-level, declared again so that they accept the option `sync`.
// oxlint-disable-next-line no-unsafe-declaration-merging -- it only widens inherited methods
export interface HoldfastLevel<K = string, V = string> {
  put(key: K, value: V): Promise<void>;
  put<Key = K, Value = V>(
    key: Key,
    value: Value,
    options: AbstractPutOptions<Key, Value> & SyncOptions,
  ): Promise<void>;
  del(key: K): Promise<void>;
  del<Key = K>(key: Key, options: AbstractDelOptions<Key> & SyncOptions): Promise<void>;
  batch(operations: AbstractBatchOperation<this, K, V>[]): Promise<void>;
  batch<Key = K, Value = V>(
    operations: AbstractBatchOperation<this, Key, Value>[],
    options: AbstractBatchOptions<Key, Value> & SyncOptions,
  ): Promise<void>;
  batch(): AbstractChainedBatch<this, K, V>;
}

async function connect(
  location: string | Volume | Dataset,
  options: HoldfastLevelOptions,
): Promise<Connection> {
  if (typeof location === "string") return await lasting(location, options);
  if (location instanceof Volume) return borrowed(await openDataset(location, options));
  if (options.errorIfExists === true) throw new LevelLocationError(location.name, "exists");
  return borrowed(location);
}

function checkArguments(location: unknown, { dataset, durability, sizeBytes }: HoldfastLevelOptions): void {
  if (!(
    location instanceof Volume ||
    location instanceof Dataset ||
    (typeof location === "string" && location !== "")
  ))
    throw new TypeError("location must be a path, a URL, a volume from openVolume or one of its datasets");
  if (location instanceof Dataset && dataset !== undefined)
    throw new TypeError("options.dataset needs a volume or a path, but location is a dataset");
  if (![undefined, "strict", "relaxed"].includes(durability))
    throw new RangeError('options.durability must be "strict" or "relaxed"');
  if (sizeBytes !== undefined && typeof sizeBytes !== "bigint" && !Number.isSafeInteger(sizeBytes))
    throw new TypeError("options.sizeBytes must be a whole number of bytes");
}
