/*
 * The items of the catalog, dataset 0 (docs/protocols/datasets.md). Names are printable, so the other keys begin with a control byte.
 */
import type { Operation } from "../group-commit.ts";
import { userKey } from "../user-key.ts";

/** Number of the catalog. */
export const CATALOG = 0n;

/** Number of the dataset that every volume has. */
export const MAIN_DATASET = 1n;

/** Holds the next number. */
export const NEXT_KEY: Uint8Array = Uint8Array.of(0);

/** First bytes of marks. A mark is an item without content that says one thing of a dataset. */
export const Mark = {
  /** It is destroyed, and its items are still to be removed. */
  destroyed: 1,
  /** It exists, although a name that it once had may no longer lead to it. */
  renamed: 2,
} as const;

/** Zone, dataset, type and first byte of the marks of destroyed datasets. */
const DESTROYED_PREFIX = userKey(CATALOG, Uint8Array.of(Mark.destroyed)).subarray(0, 11);

/** The user key of a mark. */
export function markKey(mark: number, dataset: bigint): Uint8Array {
  const key = new Uint8Array(9);
  key[0] = mark;
  new DataView(key.buffer).setBigUint64(1, dataset);
  return key;
}

/** The dataset in the user key of a mark. */
export function markedDataset(key: Uint8Array): bigint {
  return new DataView(key.buffer, key.byteOffset).getBigUint64(1);
}

/** True if the write marks a dataset as destroyed. It is as small as a deletion, and a full volume accepts it as one. */
export function marksDestroyed({ key }: Operation): boolean {
  return DESTROYED_PREFIX.every((byte, index) => key[index] === byte);
}
