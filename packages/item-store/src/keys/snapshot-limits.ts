/*
 * The limits of snapshots. All bases of a dataset, with their holds, fit one message.
 */

/** Snapshots of one dataset (V8): a merge may have a segment open for each of them. */
export const SNAPSHOTS_MAX = 256;

/** Bookmarks of one dataset. */
export const BOOKMARKS_MAX = 1024;

/** Holds on one snapshot. */
export const HOLDS_MAX = 16;

/** Datasets that one call takes a snapshot of. The answer names them all, so long names lower this limit. */
export const SNAPSHOT_DATASETS_MAX = 10_000;
