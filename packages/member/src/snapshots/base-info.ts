/*
 * What users are told of a stored snapshot or bookmark.
 */
import type { BookmarkInfo } from "@holdfast/item-store";

/** The fields that both have. */
export function baseInfo(
  dataset: string,
  { name, guid, creation, createdMs }: Omit<BookmarkInfo, "dataset">,
): BookmarkInfo {
  return { dataset, name, guid, creation, createdMs };
}
