/*
 * Starts and ends the logging of a dataset. J1: the dataset is barred or destroyed meanwhile, and the manifest's version rises, so each
 * writer learns of it with its next lock.
 */
import type { VolumeTrees } from "../commits/volume-trees.ts";

/** Resolves with a number that no other start on this volume has. */
export async function startLogging(trees: VolumeTrees, dataset: bigint): Promise<bigint> {
  await trees.datasets.watched.add(dataset);
  return raiseVersion(trees);
}

/** All positions in the dataset expire. */
export async function endLogging(trees: VolumeTrees, dataset: bigint): Promise<void> {
  if (await trees.datasets.watched.delete(dataset)) raiseVersion(trees);
}

function raiseVersion(trees: VolumeTrees): bigint {
  trees.amend({ manifestVersion: trees.state.manifestVersion + 1n });
  return trees.state.manifestVersion;
}
