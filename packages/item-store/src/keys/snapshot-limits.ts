/* The limits of snapshots. All snapshots and bookmarks of a dataset, with their holds, fit one message. */
import { hexId } from "@holdfast/environment/internal";

/** The maximum number of snapshots of one dataset (V8): a merge may have a segment open for each of them. */
export const SNAPSHOTS_MAX = 256;

/** Temporary snapshots of one dataset that do not count towards {@link SNAPSHOTS_MAX}. A merge has room for them too. */
export const TEMPORARY_SNAPSHOTS_MAX = 16;

/**
 * A temporary snapshot is marked by its name, which is already stored and replicated. `shrink` needs the mark in
 * another volume.
 */
const TEMPORARY_NAME = /-temporary-[0-9a-f]{16}-\d+$/;

/** The maximum number of bookmarks of one dataset. */
export const BOOKMARKS_MAX = 1024;

/** The maximum number of holds on one snapshot. */
export const HOLDS_MAX = 16;

/** Datasets that one call takes a snapshot of. The answer names them all, so long names lower this limit. */
export const SNAPSHOT_DATASETS_MAX = 10_000;

/** The name of a snapshot that Holdfast needs only for one piece of work, such as a backup. */
export function temporarySnapshotName(purpose: string, rid: bigint, number: number): string {
  return `${purpose}-temporary-${hexId(rid)}-${number}`;
}

/** True for a name of {@link temporarySnapshotName}. */
export function isTemporarySnapshot(name: string): boolean {
  return TEMPORARY_NAME.test(name);
}

/** True if one dataset may have snapshots of all these names. */
export function areSnapshotsAllowed(names: readonly string[]): boolean {
  return (
    names.length - Math.min(TEMPORARY_SNAPSHOTS_MAX, names.filter(isTemporarySnapshot).length) <=
    SNAPSHOTS_MAX
  );
}

/** True for a snapshot that Holdfast has made for a copy: a temporary one, or one of a replication job, whose name ends with its time. */
export function isCopySnapshot(name: string): boolean {
  return isTemporarySnapshot(name) || /^(?!set-aside_).+_\d{8}_\d{6}_\d{3}$/.test(name);
}
