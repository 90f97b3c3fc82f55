/*
 * Converts stored snapshots and bookmarks to their public descriptions.
 */
import type { BookmarkInfo, SnapshotInfo } from "@holdfast/item-store";
import type { BaseEntry } from "@holdfast/volume/internal";

/** The fields that snapshots and bookmarks have in common. */
export function baseInfo(
  dataset: string,
  { name, guid, creation, createdMs }: Omit<BookmarkInfo, "dataset">,
): BookmarkInfo {
  return { dataset, name, guid, creation, createdMs };
}

/** The fields of a snapshot. */
export function snapshotInfo(dataset: string, entry: Omit<BaseEntry, "isBookmark">): SnapshotInfo {
  const { holds, isEphemeral } = entry;
  return { ...baseInfo(dataset, entry), holds, ...(isEphemeral === true ? { isEphemeral } : {}) };
}
