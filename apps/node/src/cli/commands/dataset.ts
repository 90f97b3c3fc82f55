/*
 * Commands on datasets: create, list, rename, destroy.
 */
import { UsageError } from "../exit-codes.ts";
import { print } from "../output.ts";
import { type ReachOptions, withAccess, withReadAccess } from "../reach.ts";

/** What every command on datasets is given. */
export interface DatasetCommand {
  readonly url: string;
  readonly isJson: boolean;
  readonly reach: ReachOptions;
}

/** Creates a dataset. */
export function runDatasetCreate({ url, isJson, reach }: DatasetCommand, name: string): Promise<void> {
  return withAccess(url, reach, async (access) => {
    await access.createDataset(name);
    await print(isJson, { dataset: name }, [`created dataset "${name}"`]);
  });
}

/** Lists datasets. */
export function runDatasetList({ url, isJson, reach }: DatasetCommand): Promise<void> {
  return withReadAccess(url, reach, async (access) => {
    const datasets = await access.datasets();
    await print(isJson, { datasets }, datasets);
  });
}

/** Renames a dataset. */
export function runDatasetRename(
  { url, isJson, reach }: DatasetCommand,
  { name, newName }: { readonly name: string; readonly newName: string },
): Promise<void> {
  return withAccess(url, reach, async (access) => {
    await access.renameDataset(name, newName);
    await print(isJson, { dataset: newName, formerName: name }, [
      `renamed dataset "${name}" to "${newName}"`,
    ]);
  });
}

/** Destroys a dataset, if the operator has confirmed it. */
export function runDatasetDestroy(
  { url, isJson, reach }: DatasetCommand,
  { name, isConfirmed }: { readonly name: string; readonly isConfirmed: boolean },
): Promise<void> {
  if (!isConfirmed)
    throw new UsageError(
      `this would delete the dataset "${name}" of ${url} with all its items, and cannot be undone. Nothing was done; add --yes to destroy it`,
    );
  return withAccess(url, reach, async (access) => {
    await access.destroyDataset(name);
    await print(isJson, { dataset: name }, [`destroyed dataset "${name}"`]);
  });
}
