/* Converts the internal keys of lost rows to user keys. */
import type { Key, KeyRange } from "@holdfast/wire-format";
import { hasUserKey, userKeyBytes } from "../keys/user-key.ts";
import type { LostItems } from "../types/items.ts";

/** The length of the key prefix that holds the zone and the dataset id. */
const DATASET_END = 9;

/** The part of a loss that lies in the dataset of `within`. */
export function lostItemsOf(
  within: Key,
  lost: { readonly keys: readonly Key[]; readonly unknownCount: number; readonly bounds: KeyRange },
): LostItems {
  const isOwn = (key: Key): boolean =>
    hasUserKey(key) && key.subarray(0, DATASET_END).every((byte, at) => byte === within[at]);
  const [from, to] = [lost.bounds.start, lost.bounds.end].map((key) =>
    isOwn(key) ? userKeyBytes(key) : undefined,
  );
  return { keys: lost.keys.filter(isOwn).map(userKeyBytes), unknownCount: lost.unknownCount, from, to };
}
