import { hasCode } from "@holdfast/environment/internal";
import type { Dataset } from "@holdfast/datasets";
import type { Volume } from "@holdfast/volume-node";
import { LevelLocationError } from "./errors.ts";
import type { HoldfastLevelOptions } from "./options.ts";

/** The dataset that every volume has. */
export const MAIN = "main";

/** Opens or creates the dataset of a database. @throws {@link LevelLocationError} */
export async function openDataset(volume: Volume, options: HoldfastLevelOptions): Promise<Dataset> {
  const { dataset: name = MAIN, createIfMissing, errorIfExists } = options;
  try {
    const dataset = await volume.dataset(name);
    if (errorIfExists === true) throw new LevelLocationError(name, "exists");
    return dataset;
  } catch (error) {
    if (!hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN")) throw error;
  }
  if (createIfMissing === false) throw new LevelLocationError(name, "missing");
  try {
    return await volume.createDataset(name, { parents: true });
  } catch (error) {
    if (!hasCode(error, "ERR_HOLDFAST_DATASET_EXISTS")) throw error;
    return await openDataset(volume, { ...options, createIfMissing: false });
  }
}
