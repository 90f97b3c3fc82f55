/* Opens a dataset of a database under each membership, and makes it if it is missing. */
import type { Dataset } from "@holdfast/item-store";
import type { Volume } from "../open-volume.ts";
import { hasCode } from "./errors.ts";
import { LastingItems } from "./lasting-items.ts";
import { encodingOf, type ItemsOptions } from "./options.ts";
import type { Scope } from "./scope.ts";
import type { ItemsParts } from "./transaction.ts";

/** The dataset that every volume has. */
export const MAIN = "main";

/** Resolves when the dataset is open. */
export async function openItems<T>(
  scope: Scope,
  name: string,
  options: ItemsOptions<T>,
): Promise<ItemsParts<T>> {
  let { create = true } = options;
  const dataset = scope.shared.lasting.derive((volume) =>
    create ? openOrCreate(volume, name) : volume.dataset(name),
  );
  await scope.call(() => dataset.current(options.signal).finally(dataset.hold()));
  // A later membership must not bring back what another process has destroyed.
  create = false;
  return { bytes: new LastingItems(scope, dataset), encoding: encodingOf(options.encoding) };
}

async function openOrCreate(volume: Volume, name: string): Promise<Dataset> {
  try {
    return await volume.dataset(name);
  } catch (error) {
    if (!hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN")) throw error;
  }
  try {
    return await volume.createDataset(name, { parents: true });
  } catch (error) {
    if (!hasCode(error, "ERR_HOLDFAST_DATASET_EXISTS")) throw error;
    return await volume.dataset(name);
  }
}
