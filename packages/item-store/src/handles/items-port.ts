/*
 * What the handles of `openVolume` and of clients need of a dataset. A member implements it over `DatasetPort`, and a client by calls to a
 * member, where a handle over that port answers them.
 *
 * The handle has checked all options. A port checks the keys and values as it copies them, which it does before it returns. A method may
 * throw synchronously instead of rejecting.
 */
import type { MaybePromise } from "@holdfast/environment/internal";
import type { OpenedDataset } from "../ports/directory.ts";
import type { WantedBase } from "../ports/past-ports.ts";
import type { Pages } from "../scans/scan-steps.ts";
import type { AllocateIdsOptions, DatasetInfo, DatasetProperties } from "../types/datasets.ts";
import type { Bytes, Change, Entry, ItemRangeOptions, ScanOptions } from "../types/items.ts";
import type { ItemLifetime, PutOptions, WriteOptions } from "../types/lifetimes.ts";
import type {
  BookmarkInfo,
  ChangedEntry,
  ChangesEstimate,
  ChangesOptions,
  SnapshotInfo,
  SnapshotOptions,
} from "../types/past.ts";
import type { RollbackOptions } from "../types/restoring.ts";
import type { Watcher, WatchOptions } from "../types/watch.ts";

type Signal = AbortSignal | undefined;
type Value = Uint8Array | undefined;

/** The reads of a dataset, a snapshot or a transaction. `read` and `itemOf` may get views of caches, and must not change or keep them. */
export interface ReadPort {
  view<T>(key: Bytes, read: (value: Value) => T, signal: Signal): MaybePromise<T>;
  getMany(keys: readonly Bytes[], signal: Signal): MaybePromise<Value[]>;
  scan<T>(range: ScanOptions, itemOf: (entry: Entry) => T): AsyncGenerator<T, void, void>;
  count(range: ItemRangeOptions): Promise<number>;
}

/** The reads of a dataset or a snapshot. */
export interface PagesPort extends ReadPort {
  pages(range: ScanOptions): Pages;
}

/** The calls that are the same within a transaction and outside. */
export interface KeyPort extends ReadPort {
  lifetime(key: Bytes, signal: Signal): MaybePromise<ItemLifetime | undefined>;
  increment(key: Bytes, by: number, options: WriteOptions): Promise<number>;
  deleteRange(range: ItemRangeOptions): Promise<number>;
}

/** One attempt of a transaction in one dataset. */
export interface PartPort extends KeyPort {
  put(key: Bytes, value: Bytes, options: PutOptions): void;
  delete(key: Bytes): void;
}

/** A dataset. */
export interface ItemsPort extends KeyPort, PagesPort {
  readonly dataset: OpenedDataset;
  /** The store or the connection, which all datasets of one opening share. */
  readonly opening: object;
  readonly past: PastPort;
  put(key: Bytes, value: Bytes, options: PutOptions): Promise<unknown>;
  /** Applies changes atomically. */
  write(changes: readonly Change[], signal: Signal): Promise<unknown>;
  compareAndSet(
    key: Bytes,
    expected: Bytes | undefined,
    value: Bytes | undefined,
    options: PutOptions,
  ): Promise<boolean>;
  transaction<T>(run: (part: PartPort) => Promise<T>, signal: Signal): Promise<T>;
  /** The watcher checks the options. */
  watch(options: WatchOptions | undefined): Watcher;
  info(signal: Signal): Promise<DatasetInfo>;
  setProperties(properties: DatasetProperties, signal: Signal): Promise<unknown>;
  /** Atomically sets those user properties that the dataset lacks, and describes the result. */
  addProperties(user: NonNullable<DatasetProperties["user"]>, signal: Signal): Promise<DatasetInfo>;
  promote(signal: Signal): Promise<unknown>;
  allocateIds(count: number, options: AllocateIdsOptions): Promise<bigint>;
  /** The port of a clone of this dataset. */
  beside(clone: OpenedDataset): ItemsPort;
}

/** A snapshot. The first call binds the port to the one that has the name then. */
export interface SnapshotPort extends PagesPort {
  info(signal: Signal): Promise<SnapshotInfo>;
}

/** Which changes to list. The keys are copies. */
export interface WantedChanges extends Pick<ChangesOptions, "onDamage" | "signal"> {
  readonly from: WantedBase | undefined;
  readonly to: WantedBase;
  readonly after: Uint8Array | undefined;
  readonly prefix: Uint8Array | undefined;
  readonly limit: number;
}

/** One request for changes. */
export interface ChangesPort {
  pages(): AsyncGenerator<readonly ChangedEntry[], void, void>;
  estimate(): Promise<ChangesEstimate>;
}

/** The snapshots and bookmarks of a dataset. */
export interface PastPort {
  take(name: string, options: SnapshotOptions): Promise<SnapshotInfo>;
  snapshots(signal: Signal): Promise<readonly SnapshotInfo[]>;
  bookmarks(signal: Signal): Promise<readonly BookmarkInfo[]>;
  bookmark(source: WantedBase, name: string, signal: Signal): Promise<BookmarkInfo>;
  destroy(base: WantedBase, options: SnapshotOptions): Promise<unknown>;
  setHold(snapshot: WantedBase, tag: string, isHeld: boolean, signal: Signal): Promise<unknown>;
  at(snapshot: WantedBase): SnapshotPort;
  changes(wanted: WantedChanges): ChangesPort;
  /** Makes a clone, or a rollback if `cloneName` is undefined. Resolves with the id of the dataset that was filled. */
  restore(snapshot: WantedBase, cloneName: string | undefined, options: RollbackOptions): Promise<bigint>;
}

/** The calls over several datasets of one opening. */
export interface AcrossPort<Port extends ItemsPort> {
  readonly opening: object;
  transaction<T>(run: (partOf: (port: Port) => PartPort) => Promise<T>, signal: Signal): Promise<T>;
  /** Applies changes atomically. Each belongs to the port at its index. */
  write(ports: readonly Port[], changes: readonly Change[], signal: Signal): Promise<unknown>;
}
