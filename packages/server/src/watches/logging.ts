/*
 * Starts and ends the logging of a dataset. The dataset is barred or destroyed meanwhile, and the manifest's version rises, so each
 * writer learns of it with its next lock (J1).
 */
import type { VolumeTrees } from "../commits/volume-trees.ts";

/** Writes to the dataset are logged from this commit on. */
export async function startLogging(trees: VolumeTrees, dataset: bigint): Promise<void> {
  await trees.datasets.watched.add(dataset);
  raiseVersion(trees);
}

/** Stops logging the dataset's writes, which invalidates all positions in its log. */
export async function endLogging(trees: VolumeTrees, dataset: bigint): Promise<void> {
  if (await trees.datasets.watched.delete(dataset)) raiseVersion(trees);
}

function raiseVersion(trees: VolumeTrees): void {
  trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
}
