/*
 * The mark of a received object: its sender, the dataset that it was received for, and whether it came for an item or with its store. A
 * put or an append by a user removes the mark.
 */
import type { KeptObject } from "@holdfast/object-store";

/** A large object is received under a temporary name: this prefix followed by its random version. */
export const PARTS_FOLDER = ".receiving/";

/** True for the parts of an object that is still arriving. */
export function isUnfinished({ name, head }: KeptObject): boolean {
  return name.startsWith(PARTS_FOLDER) && head.attributes.received !== undefined;
}
