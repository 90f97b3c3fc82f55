/*
 * Snapshots, bookmarks and changes as users see them.
 */
import type { LostItems } from "../errors/lost-items.ts";
import type { Bytes } from "./items.ts";
import type { EntryLifetime } from "./lifetimes.ts";

/** A bookmark: a point in a dataset's history from which changes can be listed. It keeps no values. */
export interface BookmarkInfo {
  /** Name of its dataset. */
  readonly dataset: string;
  /** The name, without "@" or "#". */
  readonly name: string;
  /** 32 hex digits. A snapshot shares them with its bookmarks and its replicas. */
  readonly guid: string;
  /** Orders the snapshots and bookmarks of one volume: a later one has a greater number. */
  readonly creation: number;
  /** When the snapshot was taken, in milliseconds since 1970; for display and retention. */
  readonly createdMs: number;
}

/** A snapshot: the readable state of a dataset at one point in time. */
export interface SnapshotInfo extends BookmarkInfo {
  /** Tags of the holds that keep it from being destroyed, in order. */
  readonly holds: readonly string[];
  /** Present if the snapshot is destroyed when the member that took it ends. */
  readonly isEphemeral?: true;
}

/** Options of a call that waits for the server. */
export interface PastOptions {
  /** Cancels the wait. A change that was sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of a call that names a snapshot or a bookmark. */
export interface IdentityOptions extends PastOptions {
  /** The name counts as unknown unless it has this GUID: it may have been destroyed and given again. */
  readonly guid?: string | undefined;
}

/** How to take a snapshot. */
export interface SnapshotOptions extends PastOptions {
  /** Includes all datasets below. */
  readonly recursive?: boolean | undefined;
  /** The server destroys it when this member has left or is evicted. It is not replicated. */
  readonly ephemeral?: boolean | undefined;
}

/** How to destroy a snapshot. */
export interface DestroySnapshotOptions extends Omit<SnapshotOptions, "ephemeral">, IdentityOptions {}

/** Which changes to list. */
export interface ChangesOptions extends PastOptions {
  /** The earlier moment: a snapshot, or "#" and a bookmark. Without it, all items of `to` are listed. */
  readonly from?: string | undefined;
  /** The later snapshot. */
  readonly to: string;
  /** Lists only greater keys: to resume, pass the last key that was processed. */
  readonly after?: Bytes | undefined;
  /** Selects only the keys that begin with this prefix. */
  readonly prefix?: Bytes | undefined;
  /** At most so many changes. */
  readonly limit?: number | undefined;
  /** Like {@link IdentityOptions.guid}, for `from`. */
  readonly fromGuid?: string | undefined;
  /** Like {@link IdentityOptions.guid}, for `to`. */
  readonly toGuid?: string | undefined;
  /** With it, the list leaves out the keys that damage concerns, and does not fail. It is called for each damaged place. */
  readonly onDamage?: ((lost: LostItems) => void) | undefined;
}

/** A key that was written between two moments. {@link Dataset.batch} accepts it. */
export interface ChangedEntry extends EntryLifetime {
  readonly key: Uint8Array;
  /** Its value at the later moment; undefined if it was deleted, or has ended by now. */
  readonly value: Uint8Array | undefined;
}

/** The approximate size of a list of changes. */
export interface ChangesEstimate {
  readonly itemCount: number;
  /** Bytes of keys and values. */
  readonly sizeBytes: number;
}
