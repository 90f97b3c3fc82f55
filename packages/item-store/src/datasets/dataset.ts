/*
 * Datasets: named, ordered maps of the items of one volume, as users see them.
 *
 * Keys and values are bytes; text stands for its UTF-8.
 *
 * Arrays are copied on the way in, before a call returns, and on the way out. The store does that; here only text becomes
 * bytes.
 */
import type { ByteTypes, ItemCalls } from "../values/item-calls.ts";
import { checkPromotion } from "./check-promotion.ts";
import type { Durability } from "../types/operation.ts";
import { putOptionsOf, writeOptionsOf } from "../lifetimes/lifetime-arguments.ts";
import { userValueOf } from "../lifetimes/stored-value.ts";
import type { ItemLifetime, PutOptions, WriteOptions } from "../types/lifetimes.ts";
import { isSameValue } from "../reading/one-moment.ts";
import { type DatasetPast, pastOf } from "../past/past.ts";
import type { Snapshot } from "../past/snapshot.ts";
import type {
  BookmarkInfo,
  ChangedEntry,
  ChangesEstimate,
  ChangesOptions,
  DestroySnapshotOptions,
  IdentityOptions,
  SnapshotInfo,
  SnapshotOptions,
} from "../types/past.ts";
import type { CloneOptions, RollbackOptions } from "../types/restoring.ts";
import type { Codec, Encoding } from "../values/codecs.ts";
import { itemsOf, ownEntryOf } from "../scans/scan-steps.ts";
import { checkStep, increment } from "../handles/counters.ts";
import { EncodedDataset } from "../values/encoded-dataset.ts";
import { countRange, deleteRange, scanPagesOf } from "../handles/ranges.ts";
import {
  checkFunction,
  checkLive,
  copyBytes,
  keepOutcome,
  optionsOf,
  ownBytes,
  signalOf,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import { copyOf, type DatasetPort, encodeBytes } from "../handles/dataset-port.ts";
import { writeBatch } from "./changes.ts";
import { checkIdCount, IDS_OPTIONS, propertiesOf } from "../handles/dataset-arguments.ts";
import type {
  AllocateIdsOptions,
  DatasetInfo,
  DatasetProperties,
  PromoteOptions,
} from "../types/datasets.ts";
import type { Watcher, WatchOptions } from "../types/watch.ts";
import { watchDataset } from "../watch/watch-dataset.ts";
import type { Bytes, Change, Entry, ItemRangeOptions, ScanOptions } from "../types/items.ts";
import type { TransactionPart } from "../types/transaction-part.ts";
import { portOf, PORTS } from "./handle-ports.ts";
import { allocateIds, promote, readInfo, setProperties } from "../handles/directory-calls.ts";
import { transactIn } from "../handles/transaction-part.ts";

/**
 * A named, ordered map from keys to values.
 *
 * Callers may modify arrays that they passed to a call or received from it. An invalid argument causes a TypeError or RangeError that names the
 * argument; calls that return a promise reject with that error.
 *
 * A handle stays valid when its dataset is renamed. Once the dataset is destroyed, calls reject with `ERR_HOLDFAST_DATASET_DESTROYED`.
 */
export class Dataset implements ItemCalls<ByteTypes> {
  /** The name under which the dataset was opened. */
  readonly name: string;
  readonly #port: DatasetPort;

  constructor(port: DatasetPort) {
    this.name = port.name;
    this.#port = port;
    PORTS.set(this, port);
  }

  /** Returns the current name and properties of the dataset. */
  async info(options?: SignalOptions): Promise<DatasetInfo> {
    return await readInfo(this.#port, signalOf(options));
  }

  /**
   * Changes properties atomically. Once the dataset is read-only, writes of all members reject with `ERR_HOLDFAST_DATASET_READ_ONLY`.
   *
   * @throws {@link DatasetStateError} `ERR_HOLDFAST_DATASET_LIMIT`; `ERR_HOLDFAST_DATASET_NOT_EMPTY` for a placeholder.
   */
  async setProperties(properties: DatasetProperties, options?: SignalOptions): Promise<void> {
    await setProperties(this.#port, propertiesOf("properties", properties), signalOf(options));
  }

  /**
   * Turns a replica or a placeholder into an ordinary dataset, which accepts writes and no further transfers. Has no effect on other datasets.
   *
   * @throws {@link DatasetStateError} `ERR_HOLDFAST_REPLICATION_MIXED` if its restore is unfinished.
   */
  async promote(options?: PromoteOptions): Promise<void> {
    await promote(this.#port, await checkPromotion(this, options));
  }

  /**
   * Allocates `count` consecutive ids, at most 2^32, and resolves with the first. The ids are greater than all earlier ids of the dataset, even after
   * a crash or a rollback. If the volume's file is restored from a copy, the ids allocated since that copy are allocated again. Each call costs one
   * request to the server, so allocate many ids at a time, or pass `pooled` if the ids need not increase.
   *
   * @throws {@link DatasetReadOnlyError} `ERR_HOLDFAST_DATASET_READ_ONLY`.
   */
  async allocateIds(count: number, options?: AllocateIdsOptions): Promise<bigint> {
    checkIdCount(count);
    return await allocateIds(this.#port, count, optionsOf(options, IDS_OPTIONS));
  }

  /**
   * Returns the value of a key, or undefined if the key does not exist.
   *
   * @throws {@link KeyTooLongError} `ERR_HOLDFAST_KEY_TOO_LONG` when the key is empty or has more than 1,024 bytes.
   */
  get(key: Bytes, options?: SignalOptions): Promise<Uint8Array | undefined> {
    return this.view(key, copyOf, options);
  }

  /**
   * Returns the values that `keys` have at one point in time, in the same order, with undefined for a missing key.
   */
  async getMany(keys: readonly Bytes[], options?: SignalOptions): Promise<(Uint8Array | undefined)[]> {
    return await this.#port.getMany(keys, signalOf(options));
  }

  /**
   * Passes the value of a key, or undefined, to `read` and returns the result. Unlike {@link get}, this call does not copy the value, which helps
   * with large values that are only decoded.
   *
   * @param read - Must not modify the value, or keep a reference to it after returning.
   * @example
   * const person = await people.view("ada", (value) => value && JSON.parse(decoder.decode(value)));
   */
  view<T>(key: Bytes, read: (value: Uint8Array | undefined) => T, options?: SignalOptions): Promise<T> {
    // This method is not declared `async`, which would slow a cached read by a fifth. So errors are turned into
    // rejections here.
    try {
      checkFunction("read", read);
      return Promise.resolve(this.#port.view(key, read, signalOf(options)));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Like {@link get}, but synchronous. Returns `{ value }` if the cache can answer immediately, and undefined otherwise. */
  tryGet(key: Bytes): { readonly value: Uint8Array | undefined } | undefined {
    const known = this.#port.tryRow(key);
    if (!hasLifetime(known?.value)) return known;
    const { endMs, owner } = readLifetime(known.value);
    // An item that seems expired is read again, because a write that extends its lifetime may be in flight (Z12).
    if (endMs <= this.#port.lifetimes.nowMs) return this.#port.tryRow(key) && { value: undefined };
    return owner === undefined ? { value: copyBytes(userValueOf(known.value)) } : undefined;
  }

  /**
   * Returns the values that `keys` have at one point in time, if the cache can answer immediately and none of the items has a lifetime. Returns
   * undefined otherwise. In contrast, a write of another member may take effect between two calls of {@link tryGet}.
   */
  tryGetMany(keys: readonly Bytes[]): (Uint8Array | undefined)[] | undefined {
    if (!Array.isArray(keys)) throw wrongType("keys", "an array", keys);
    const answer = this.#port.live?.tryAtOneMoment(() => {
      const values: (Uint8Array | undefined)[] = [];
      for (const key of keys) {
        const known = this.#port.tryRow(key);
        if (known === undefined || hasLifetime(known.value)) return undefined;
        values.push(known.value);
      }
      return values;
    });
    // After a cache miss all keys are still validated, so that whether an invalid key throws does not depend on what
    // the cache holds.
    if (answer === undefined) for (const key of keys) this.#port.keys.key(key);
    return answer;
  }

  /** Returns the remaining lifetime of an item, or undefined if the key does not exist. */
  async lifetime(key: Bytes, options?: SignalOptions): Promise<ItemLifetime | undefined> {
    return await this.#port.lifetime(key, signalOf(options));
  }

  /** Returns a view of the same items with string keys, and with values in the given encoding. The default is the one that the dataset has recorded, or "structured". */
  as(encoding: "text"): EncodedDataset<string>;
  as(encoding: "bytes"): EncodedDataset<Uint8Array>;
  as<T = unknown>(encoding?: "structured" | "json" | Codec<T>): EncodedDataset<T>;
  as<T>(encoding: Encoding<T> = "structured"): EncodedDataset<T> {
    return new EncodedDataset(this, encoding);
  }

  /** Writes a value, and resolves once it is durable, even across a fail-over. Replaces or clears the item's lifetime unless `keepLifetime` is set. */
  async put(key: Bytes, value: Bytes, options?: PutOptions): Promise<void> {
    const given = putOptionsOf(options);
    if (given.keepLifetime === true) {
      const [ownKey, ownValue] = [ownBytes("key", key), ownBytes("value", value)];
      return await transactIn(this.#port, async (part) => part.put(ownKey, ownValue, given), given.signal);
    }
    const { expiresMs, expiresAtMs, ephemeral, signal } = given;
    const change = { key, value: encodeBytes("value", value), expiresMs, expiresAtMs, ephemeral };
    await this.#port.write([this.#port.operationOf(change)], signal);
  }

  /** Atomically writes `value` if the key holds `expected`, and returns false otherwise. In both arguments, undefined means that the key is absent. */
  async compareAndSet(
    key: Bytes,
    expected: Bytes | undefined,
    value: Bytes | undefined,
    options?: PutOptions,
  ): Promise<boolean> {
    this.#port.checkPlain();
    const [own, given] = [ownBytes("key", key), putOptionsOf(options)];
    const before = expected === undefined ? undefined : ownBytes("expected", expected);
    const after = value === undefined ? undefined : ownBytes("value", value);
    return await transactIn(
      this.#port,
      async (transaction) => {
        if (!isSameValue(await transaction.get(own), before)) return false;
        if (after !== undefined) transaction.put(own, after, given);
        else if (before !== undefined) transaction.delete(own);
        return true;
      },
      given.signal,
    );
  }

  /**
   * Atomically adds an integer to the counter stored under a key as decimal text, and resolves with the sum. A missing key counts as 0 and gets the
   * lifetime given in `options`. An existing item keeps its lifetime.
   *
   * @throws {@link CounterError} `ERR_HOLDFAST_NOT_A_COUNTER`, `ERR_HOLDFAST_COUNTER_OVERFLOW`.
   */
  async increment(key: Bytes, by: number = 1, options?: WriteOptions): Promise<number> {
    const [own, given] = [this.#port.keys.key(key), writeOptionsOf(options)];
    checkStep("by", by);
    this.#port.checkPlain();
    checkLive(given.signal, "the increment");
    const lifetime = this.#port.lifetimes.begin(given);
    return await increment(this.#port, own, { by, lifetime, signal: given.signal });
  }

  /** Counts the items that a scan with these options would return. It reads the same rows as that scan, but builds no keys or values. */
  count(options?: ItemRangeOptions): Promise<number> {
    return countRange(this.#port, options);
  }

  /** Deletes the items that a scan with these options returns, and resolves with their count. The call is not atomic: repeat it after a failure. */
  async deleteRange(options: ItemRangeOptions): Promise<number> {
    this.#port.checkPlain();
    const pages: Dataset["pages"] = (scan) => scanPagesOf(this.#port, scan, "omitted");
    return await deleteRange({ pages, batch: (changes, given) => this.batch(changes, given) }, options);
  }

  /** Deletes one key. A missing key is not an error. */
  async delete(key: Bytes, options?: SignalOptions): Promise<void> {
    await this.#port.write([this.#port.operationOf({ key })], signalOf(options));
  }

  /** Applies all changes atomically. */
  async batch(changes: readonly Change[], options?: SignalOptions): Promise<void> {
    await writeBatch(this.#port, changes, signalOf(options));
  }

  /**
   * Calls `run` in a transaction: all its reads and writes take effect at a single point in time. `run` may be called several times, so it must have
   * no side effects outside the transaction.
   *
   * @throws {@link ConflictError} `ERR_HOLDFAST_CONFLICT` when concurrent writes conflicted with its reads in every attempt.
   */
  async transaction<T>(
    run: (transaction: TransactionPart) => Promise<T>,
    options?: SignalOptions,
  ): Promise<T> {
    checkFunction("run", run);
    return await transactIn(this.#port, run, signalOf(options));
  }

  /**
   * Iterates over items in key order, one page at a time. For bulk reads this needs fewer promises than {@link scan}. The values belong to the
   * caller, but those of one page share a few large buffers: do not transfer `value.buffer`, and copy any value that you keep for long.
   */
  pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void> {
    return scanPagesOf(this.#port, options, "copied");
  }

  /**
   * Iterates over items in key order, as they were at the first call of `next`. A scan never blocks writers, however slow it is.
   *
   * @throws {@link ScanExpiredError} `ERR_HOLDFAST_SCAN_EXPIRED` when the volume needs the space of items replaced since the scan began.
   */
  scan(options?: ScanOptions): AsyncGenerator<Entry, void, void> {
    return itemsOf(scanPagesOf(this.#port, options, "lent"), ownEntryOf);
  }

  /**
   * Reports every put and deletion by any member exactly once, in the same order for all watchers, even across fail-overs.
   *
   * @throws {@link WatchExpiredError} `ERR_HOLDFAST_WATCH_EXPIRED` when changes would be missed: watch without `from`, and reread the items.
   * @example
   * for await (const { key, value } of settings.watch({ prefix: "mail/" })) apply(key, value);
   */
  watch(options?: WatchOptions): Watcher {
    return watchDataset(this.#port, options);
  }

  /**
   * Takes a snapshot. It contains every write acknowledged before the call, and no write that begins after the call resolves.
   *
   * @throws {@link SnapshotError} `ERR_HOLDFAST_SNAPSHOT_EXISTS`, `ERR_HOLDFAST_SNAPSHOT_LIMIT`.
   */
  async snapshot(name: string, options?: SnapshotOptions): Promise<SnapshotInfo> {
    return await this.#past.snapshot(name, options);
  }

  /** Lists the snapshots, oldest first. */
  async snapshots(options?: SignalOptions): Promise<readonly SnapshotInfo[]> {
    return await this.#past.snapshots(options);
  }

  /** Permanently destroys a snapshot. @throws {@link SnapshotError} `ERR_HOLDFAST_SNAPSHOT_UNKNOWN`, `ERR_HOLDFAST_SNAPSHOT_HELD`. */
  async destroySnapshot(name: string, options?: DestroySnapshotOptions): Promise<void> {
    await this.#past.destroySnapshot(name, options);
  }

  /** Creates a bookmark from a snapshot or another "#bookmark". {@link changes} can start at the bookmark even after its source is destroyed. */
  async bookmark(snapshot: string, name: string, options?: IdentityOptions): Promise<BookmarkInfo> {
    return await this.#past.bookmark(snapshot, name, options);
  }

  /** Lists the bookmarks, oldest first. */
  async bookmarks(options?: SignalOptions): Promise<readonly BookmarkInfo[]> {
    return await this.#past.bookmarks(options);
  }

  /** Destroys a bookmark. @throws {@link SnapshotError} `ERR_HOLDFAST_BOOKMARK_UNKNOWN`. */
  async destroyBookmark(name: string, options?: IdentityOptions): Promise<void> {
    await this.#past.destroyBookmark(name, options);
  }

  /** Prevents a snapshot from being destroyed until `tag` is released. The hold outlives this process. Idempotent. */
  async hold(snapshot: string, tag: string, options?: IdentityOptions): Promise<void> {
    await this.#past.hold(snapshot, tag, options);
  }

  /** Releases the hold with this tag, if there is one. */
  async release(snapshot: string, tag: string, options?: IdentityOptions): Promise<void> {
    await this.#past.release(snapshot, tag, options);
  }

  /** Returns a handle for reading a snapshot. Reuse the handle, because its first read needs a request to the server. */
  at(snapshot: string, options?: IdentityOptions): Snapshot {
    return this.#past.at(snapshot, options, this.#port.kind);
  }

  /**
   * Iterates in key order over the keys that were written between `from` and `to`, each with its value at `to`. Applying these changes to the state
   * at `from` gives the state at `to`.
   *
   * @throws {@link SnapshotError} when `from` or `to` is unknown or is destroyed during the iteration, or when `from` is newer than `to`.
   */
  changes(options: ChangesOptions): AsyncGenerator<ChangedEntry, void, void> {
    return begun(keepOutcome(() => this.#past.changes(options).entries()));
  }

  /** Like {@link changes}, but one page at a time, for bulk reads. The values of a page share buffers, as in {@link pages}. */
  changePages(options: ChangesOptions): AsyncGenerator<readonly ChangedEntry[], void, void> {
    return begun(keepOutcome(() => this.#past.changes(options).pages()));
  }

  /** Estimates from a sample how many items and bytes {@link changes} would return. Use the result to show progress. */
  async estimateChanges(options: ChangesOptions): Promise<ChangesEstimate> {
    return await this.#past.changes(options).estimate();
  }

  /**
   * Atomically restores the dataset to the content of a snapshot. Later snapshots are kept. During the call, readers see the current content and
   * writes fail with `ERR_HOLDFAST_DATASET_READ_ONLY`. The time and space needed depend on how much has changed since the snapshot.
   */
  async rollback(snapshot: string, options?: RollbackOptions): Promise<void> {
    await this.#past.rollback(snapshot, options);
  }

  /** Copies a snapshot into a new, independent dataset. The new dataset becomes visible only when the copy is complete. */
  async clone(snapshot: string, newName: string, options?: CloneOptions): Promise<Dataset> {
    const id = await this.#past.clone(snapshot, newName, options);
    return new Dataset(this.#port.beside({ id, name: newName, kind: this.#port.kind }));
  }

  get #past(): DatasetPast {
    return pastOf(this.#port);
  }
}

/** Another handle of the same dataset, whose writes have this durability. It has no checks for mistakes. */
export function withDurability(dataset: Dataset, durability: Durability): Dataset {
  return new Dataset(portOf(dataset).withDurability(durability));
}

/** Defers `steps`, so that an invalid argument rejects the first `next` instead of throwing at the call. */
export async function* begun<T>(steps: () => AsyncGenerator<T, void, void>): AsyncGenerator<T, void, void> {
  yield* steps();
}
