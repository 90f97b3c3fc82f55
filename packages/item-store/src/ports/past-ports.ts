/* The port to the server's records of snapshots, and to the manifest. A base is a snapshot or a bookmark. */
import type { ManifestView } from "@holdfast/compaction";
import type { SignalOptions } from "@holdfast/environment";
import type { Restore } from "../types/restoring.ts";
import type { BookmarkInfo, SnapshotInfo, SnapshotOptions } from "../types/past.ts";

/** A dataset: its number, and a name for messages. */
export interface PastDataset {
  readonly id: bigint;
  readonly name: string;
}

/** A base (a snapshot or a bookmark) as a caller names it. */
export interface WantedBase {
  readonly dataset: PastDataset;
  readonly kind: "snapshot" | "bookmark";
  readonly name: string;
  /** If given, a base with another GUID counts as unknown. */
  readonly guid: string | undefined;
}

/** A base that can be read. */
export interface OpenedBase {
  readonly guid: string;
  /** The base consists of the items whose cut is lower than this one. */
  readonly cut: number;
  /** The newest committed manifest. This and every later manifest contain all items of the base, until the base is destroyed. */
  readonly manifestVersion: bigint;
}

/** The bases of a volume. Calls reject with `SnapshotError` or `DatasetDestroyedError` when they are refused. */
export interface PastPorts {
  take(
    datasets: readonly PastDataset[],
    name: string,
    options: SnapshotOptions,
  ): Promise<readonly SnapshotInfo[]>;
  snapshots(dataset: PastDataset, options: SignalOptions): Promise<readonly SnapshotInfo[]>;
  bookmarks(dataset: PastDataset, options: SignalOptions): Promise<readonly BookmarkInfo[]>;
  bookmark(source: WantedBase, name: string, options: SignalOptions): Promise<BookmarkInfo>;
  destroy(base: WantedBase, options: SnapshotOptions): Promise<void>;
  hold(snapshot: WantedBase, tag: string, options: SignalOptions): Promise<void>;
  release(snapshot: WantedBase, tag: string, options: SignalOptions): Promise<void>;
  /** Resolves with the number of the dataset that was filled. */
  restore(restore: Restore): Promise<bigint>;
  /** Waits until all items of the base are in segments. Resolves with undefined if the base does not exist. */
  open(base: WantedBase): Promise<OpenedBase | undefined>;
  /** A committed manifest of at least this version. */
  manifest(version: bigint): Promise<{ readonly version: bigint; readonly view: ManifestView }>;
}
