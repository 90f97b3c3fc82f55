/*
 * Changes of many datasets. Each dataset may touch leaves of its own, and a commit has only so many blocks.
 */
import type { VolumeTrees } from "../commits/volume-trees.ts";

/** The most datasets in one step. Other requests wait during a step. */
export const STEP_DATASETS_MAX = 256;

/** Applies `change` to the first of `items`, as many as one commit holds and at least one. Returns the others. */
export async function changeSome<T>(
  trees: VolumeTrees,
  items: readonly T[],
  change: (item: T) => Promise<unknown>,
): Promise<readonly T[]> {
  let count = 0;
  for (const item of items) {
    await change(item);
    count += 1;
    if (trees.isCrowded || count === STEP_DATASETS_MAX) break;
  }
  return items.slice(count);
}
