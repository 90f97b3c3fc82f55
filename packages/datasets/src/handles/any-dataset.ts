/* Datasets: the named, ordered maps of the items of one volume, as the users of a member or a client see them. */
import {
  checkFunction,
  checkLive,
  copyBytes,
  optionsOf,
  signalOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import {
  type AllocateIdsOptions,
  type BookmarkInfo,
  type Bytes,
  type ChangedEntry,
  type ChangesEstimate,
  type ChangesOptions,
  type ChangesPort,
  checkDatasetName,
  checkIdCount,
  checkSnapshotName,
  CLONE_OPTIONS,
  type CloneOptions,
  type DatasetInfo,
  type DatasetProperties,
  DESTROY_OPTIONS,
  type DestroySnapshotOptions,
  type Entry,
  IDENTITY_OPTIONS,
  type IdentityOptions,
  IDS_OPTIONS,
  type ItemsPort,
  ownOptions,
  type PromoteOptions,
  propertiesOf,
  ROLLBACK_OPTIONS,
  type RollbackOptions,
  type DatasetScanOptions as ScanOptions,
  SNAPSHOT_OPTIONS,
  type SnapshotInfo,
  type SnapshotOptions,
  wantedBase,
  type WantedBase,
  wantedChanges,
  wantedSnapshot,
} from "@holdfast/item-store/internal";
import type { ByteTypes, EncodedTypes } from "../values/item-types.ts";
import type { Codec, Encoding } from "../values/codecs.ts";
import { checkPromotion } from "./check-promotion.ts";
import { type Guard, UNGUARDED } from "./guard.ts";
import { stepsOf } from "./handle.ts";
import { ItemCalls } from "./item-calls.ts";
import { pagesThrough, Snapshot } from "./snapshot.ts";

/** A view of a dataset with values in one encoding. Reading a value that is not in it rejects with `ERR_HOLDFAST_DECODING`. */
export type EncodedDataset<T> = ItemCalls<EncodedTypes<T>>;

/**
 * A named, ordered map from keys to values, of a member or of a client. Both are bytes, and text stands for its UTF-8.
 *
 * Callers may modify arrays that they passed to a call or received from it. An invalid argument causes a TypeError or RangeError that names the
 * argument; calls that return a promise reject with that error.
 *
 * A handle stays valid when its dataset is renamed. Once the dataset is destroyed, calls reject with `ERR_HOLDFAST_DATASET_DESTROYED`.
 */
export class AnyDataset extends ItemCalls<ByteTypes> {
  /** The name under which the dataset was opened. */
  readonly name: string;
  readonly #port: ItemsPort;
  readonly #guard: Guard;

  constructor(port: ItemsPort, guard: Guard = UNGUARDED) {
    super({ port, guard });
    this.name = port.dataset.name;
    this.#port = port;
    this.#guard = guard;
  }

  /** Returns the current name and properties of the dataset. */
  async info(options?: SignalOptions): Promise<DatasetInfo> {
    return await this.#port.info(signalOf(options));
  }

  /**
   * Changes properties atomically. Once the dataset is read-only, writes of all members reject with `ERR_HOLDFAST_DATASET_READ_ONLY`.
   *
   * @throws {@link DatasetStateError} `ERR_HOLDFAST_DATASET_LIMIT`; `ERR_HOLDFAST_DATASET_NOT_EMPTY` for a placeholder.
   */
  async setProperties(properties: DatasetProperties, options?: SignalOptions): Promise<void> {
    await this.#port.setProperties(propertiesOf("properties", properties), signalOf(options));
  }

  /**
   * Turns a replica or a placeholder into an ordinary dataset, which accepts writes and no further transfers. Has no effect on other datasets.
   *
   * @throws {@link DatasetStateError} `ERR_HOLDFAST_REPLICATION_MIXED` if its restore is unfinished.
   */
  async promote(options?: PromoteOptions): Promise<void> {
    await this.#port.promote(await checkPromotion(this, options));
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
    return await this.#port.allocateIds(count, optionsOf(options, IDS_OPTIONS));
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
    return this.#guard.call("view", undefined, () => {
      checkFunction("read", read);
      const signal = signalOf(options);
      return this.#guard.inTurn({ signal }, (own) => this.#port.view(own, read, signal), key);
    });
  }

  /** Returns a view of the same items with string keys, and with values in the given encoding. The default is the one that the dataset has recorded, or "structured". */
  as(encoding: "text"): EncodedDataset<string>;
  as(encoding: "bytes"): EncodedDataset<Uint8Array>;
  as<T = unknown>(encoding?: "structured" | "json" | Codec<T>): EncodedDataset<T>;
  as<T>(encoding?: Encoding<T>): EncodedDataset<T> {
    return new ItemCalls({ port: this.#port, ...this.#guard.view(encoding) });
  }

  /**
   * Iterates over items in key order, one page at a time. For bulk reads this needs fewer promises than {@link scan}. The values belong to the
   * caller, but those of one page share a few large buffers: do not transfer `value.buffer`, and copy any value that you keep for long.
   */
  pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void> {
    return pagesThrough({ port: this.#port, guard: this.#guard }, options);
  }

  /**
   * Takes a snapshot. It contains every write acknowledged before the call, and no write that begins after the call resolves.
   *
   * @throws {@link SnapshotError} `ERR_HOLDFAST_SNAPSHOT_EXISTS`, `ERR_HOLDFAST_SNAPSHOT_LIMIT`.
   */
  async snapshot(name: string, options?: SnapshotOptions): Promise<SnapshotInfo> {
    checkSnapshotName("name", name);
    const own = ownOptions(options, SNAPSHOT_OPTIONS, "taking the snapshot");
    return await this.#guard.inTurn(own, () => this.#port.past.take(name, own));
  }

  /** Lists the snapshots, oldest first. */
  async snapshots(options?: SignalOptions): Promise<readonly SnapshotInfo[]> {
    const signal = signalOf(options);
    checkLive(signal, "listing the snapshots");
    return await this.#port.past.snapshots(signal);
  }

  /** Permanently destroys a snapshot. @throws {@link SnapshotError} `ERR_HOLDFAST_SNAPSHOT_UNKNOWN`, `ERR_HOLDFAST_SNAPSHOT_HELD`. */
  async destroySnapshot(name: string, options?: DestroySnapshotOptions): Promise<void> {
    const own = ownOptions(options, DESTROY_OPTIONS, "destroying the snapshot");
    await this.#port.past.destroy(this.#snapshot("name", name, own), own);
  }

  /** Creates a bookmark from a snapshot or another "#bookmark". {@link changes} can start at the bookmark even after its source is destroyed. */
  async bookmark(snapshot: string, name: string, options?: IdentityOptions): Promise<BookmarkInfo> {
    const own = ownOptions(options, IDENTITY_OPTIONS, "making the bookmark");
    const source = this.#base("snapshot", snapshot, own);
    return await this.#port.past.bookmark(source, this.#base("name", name, own).name, own.signal);
  }

  /** Lists the bookmarks, oldest first. */
  async bookmarks(options?: SignalOptions): Promise<readonly BookmarkInfo[]> {
    const signal = signalOf(options);
    checkLive(signal, "listing the bookmarks");
    return await this.#port.past.bookmarks(signal);
  }

  /** Destroys a bookmark. @throws {@link SnapshotError} `ERR_HOLDFAST_BOOKMARK_UNKNOWN`. */
  async destroyBookmark(name: string, options?: IdentityOptions): Promise<void> {
    const own = ownOptions(options, IDENTITY_OPTIONS, "destroying the bookmark");
    await this.#port.past.destroy({ ...this.#base("name", name, own), kind: "bookmark" }, own);
  }

  /** Prevents a snapshot from being destroyed until `tag` is released. The hold outlives this process. Idempotent. */
  async hold(snapshot: string, tag: string, options?: IdentityOptions): Promise<void> {
    const own = ownOptions(options, IDENTITY_OPTIONS, "holding the snapshot");
    checkSnapshotName("tag", tag);
    await this.#port.past.setHold(this.#snapshot("snapshot", snapshot, own), tag, true, own.signal);
  }

  /** Releases the hold with this tag, if there is one. */
  async release(snapshot: string, tag: string, options?: IdentityOptions): Promise<void> {
    const own = ownOptions(options, IDENTITY_OPTIONS, "releasing the snapshot");
    checkSnapshotName("tag", tag);
    await this.#port.past.setHold(this.#snapshot("snapshot", snapshot, own), tag, false, own.signal);
  }

  /** Returns a handle for reading a snapshot. Reuse the handle, because its first read needs a request to the server. */
  at(snapshot: string, options?: IdentityOptions): Snapshot {
    const wanted = this.#snapshot("snapshot", snapshot, ownOptions(options, IDENTITY_OPTIONS, "the read"));
    return new Snapshot(wanted.name, { port: this.#port.past.at(wanted), guard: this.#guard.past });
  }

  /**
   * Iterates in key order over the keys that were written between `from` and `to`, each with its value at `to`. Applying these changes to the state
   * at `from` gives the state at `to`.
   *
   * @throws {@link SnapshotError} when `from` or `to` is unknown or is destroyed during the iteration, or when `from` is newer than `to`.
   */
  changes(options: ChangesOptions): AsyncGenerator<ChangedEntry, void, void> {
    return stepsOf(() => entriesOf(this.#changes("changes", options).pages()));
  }

  /** Like {@link changes}, but one page at a time, for bulk reads. The values of a page share buffers, as in {@link pages}. */
  changePages(options: ChangesOptions): AsyncGenerator<readonly ChangedEntry[], void, void> {
    return stepsOf(() => this.#changes("changePages", options).pages());
  }

  /** Estimates from a sample how many items and bytes {@link changes} would return. Use the result to show progress. */
  async estimateChanges(options: ChangesOptions): Promise<ChangesEstimate> {
    return await this.#changes("estimateChanges", options).estimate();
  }

  /**
   * Atomically restores the dataset to the content of a snapshot. Later snapshots are kept. During the call, readers see the current content and
   * writes fail with `ERR_HOLDFAST_DATASET_READ_ONLY`. The time and space needed depend on how much has changed since the snapshot.
   */
  rollback(snapshot: string, options?: RollbackOptions): Promise<void> {
    return this.#guard.call("rollback", undefined, async () => {
      const own = ownOptions(options, ROLLBACK_OPTIONS, "the rollback");
      const wanted = this.#snapshot("snapshot", snapshot, own);
      await this.#guard.inTurn(own, () => this.#port.past.restore(wanted, undefined, own));
    });
  }

  /** Copies a snapshot into a new, independent dataset. The new dataset becomes visible only when the copy is complete. */
  async clone(snapshot: string, newName: string, options?: CloneOptions): Promise<AnyDataset> {
    checkDatasetName("newName", newName);
    const own = ownOptions(options, CLONE_OPTIONS, "the clone");
    const id = await this.#port.past.restore(this.#snapshot("snapshot", snapshot, own), newName, own);
    const port = this.#port.beside({ id, name: newName });
    return new AnyDataset(port, await this.#guard.dataset(port));
  }

  #base(argument: string, text: string, { guid }: IdentityOptions): WantedBase {
    return wantedBase(this.#port.dataset, { argument, text, guid });
  }

  #snapshot(argument: string, text: string, { guid }: IdentityOptions): WantedBase {
    return wantedSnapshot(this.#port.dataset, { argument, text, guid });
  }

  #changes(call: string, options: ChangesOptions): ChangesPort {
    // The bounds `from` and `to` of changes are snapshots, and not keys.
    const { prefix, after }: Partial<ChangesOptions> = Object(options);
    this.#guard.past.check(call, { prefix, after });
    return this.#port.past.changes(wantedChanges(this.#port.dataset, options));
  }
}

async function* entriesOf(
  pages: AsyncIterable<readonly ChangedEntry[]>,
): AsyncGenerator<ChangedEntry, void, void> {
  for await (const page of pages)
    for (const entry of page) yield { ...entry, value: entry.value && copyBytes(entry.value) };
}
