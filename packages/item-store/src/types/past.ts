/*
 * Snapshots, bookmarks and changes as users see them.
 */
import type { DatasetCallOptions } from "./datasets.ts";
import type { Bytes, LostItems } from "./items.ts";
import type { EntryLifetime } from "./lifetimes.ts";

/** A bookmark: a point in a dataset's history from which changes can be listed. It keeps no values. */
export interface BookmarkInfo {
  /** The name of the dataset. */
  readonly dataset: string;
  /** The name, without "@" or "#". */
  readonly name: string;
  /** 32 hex digits. A snapshot has the same GUID as its bookmarks and its replicas. */
  readonly guid: string;
  /** Orders the snapshots and bookmarks of one volume: a later one has a greater number. */
  readonly creation: number;
  /** When the snapshot was taken, in milliseconds since 1970; for display and retention. */
  readonly createdMs: number;
}

/** A snapshot: the readable state of a dataset at one point in time. */
export interface SnapshotInfo extends BookmarkInfo {
  /** The tags of the holds that prevent the snapshot from being destroyed, in order. */
  readonly holds: readonly string[];
  /** Present if the snapshot is destroyed when the member that took it ends. */
  readonly isEphemeral?: true;
}

/** Options of a call that names a snapshot or a bookmark. */
export interface IdentityOptions extends DatasetCallOptions {
  /** The expected GUID. A snapshot or bookmark with another GUID counts as unknown, which guards against reuse of the name. */
  readonly guid?: string | undefined;
}

/** How to take a snapshot. */
export interface SnapshotOptions extends DatasetCallOptions {
  /** Includes all descendants of the dataset. */
  readonly recursive?: boolean | undefined;
  /** If true, the server destroys the snapshot when this member leaves or is evicted. Ephemeral snapshots are not replicated. */
  readonly ephemeral?: boolean | undefined;
}

/** How to destroy a snapshot. */
export interface DestroySnapshotOptions extends Omit<SnapshotOptions, "ephemeral">, IdentityOptions {}

/** Which changes to list. */
export interface ChangesOptions extends DatasetCallOptions {
  /** The starting point: a snapshot name, or "#" followed by a bookmark name. If omitted, all items of `to` are listed. */
  readonly from?: string | undefined;
  /** The later snapshot. */
  readonly to: string;
  /** Lists only the keys greater than this key. To resume, pass the last key that was processed. */
  readonly after?: Bytes | undefined;
  /** Selects only the keys that begin with this prefix. */
  readonly prefix?: Bytes | undefined;
  /** The maximum number of changes. */
  readonly limit?: number | undefined;
  /** Like {@link IdentityOptions.guid}, for `from`. */
  readonly fromGuid?: string | undefined;
  /** Like {@link IdentityOptions.guid}, for `to`. */
  readonly toGuid?: string | undefined;
  /** Called for each damaged part of the volume. If it is set, the listing skips the affected keys instead of failing. */
  readonly onDamage?: ((lost: LostItems) => void) | undefined;
}

/** A key that was written between two points in a dataset's history. The entry can be passed to {@link Dataset.batch}. */
export interface ChangedEntry extends EntryLifetime {
  readonly key: Uint8Array;
  /** The value in the later snapshot; undefined if the key was deleted, or if the item's lifetime has ended since. */
  readonly value: Uint8Array | undefined;
}

/** The approximate size of a list of changes. */
export interface ChangesEstimate {
  readonly itemCount: number;
  /** Bytes of keys and values. */
  readonly sizeBytes: number;
}
