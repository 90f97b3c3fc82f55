/*
 * The datasets of a volume that no process has open.
 */
import type { DatasetDirectory } from "@holdfast/item-store/internal";
import { type DatasetStore, ItemCatalog } from "@holdfast/datasets/internal";
import { type DatasetTree, findPage, findRequestOf, joinPages, listPage } from "@holdfast/volume/internal";
import { refuseAtOnce } from "./item-store-at-rest.ts";

/** Where the datasets are recorded. */
export interface DatasetsAtRest {
  /** True if the catalog of format 1, in `store`, is not carried over to `tree` yet. */
  readonly hasItemCatalog: boolean;
  readonly store: DatasetStore;
  readonly tree: DatasetTree;
  /** Runs `look`, then confirms that the volume is still at rest. */
  readonly read: <T>(look: () => Promise<T>) => Promise<T>;
}

/** A directory that refuses every change. */
export function directoryAtRest({ hasItemCatalog, store, tree, read }: DatasetsAtRest): DatasetDirectory {
  const reader: Pick<DatasetDirectory, "find" | "list"> = hasItemCatalog
    ? new ItemCatalog(store)
    : {
        find: (which) => read(async () => (await joinPages(() => findPage(tree, findRequestOf(which))))[0]),
        list: ({ under }) => read(() => joinPages((after) => listPage(tree, { under, after }))),
      };
  return {
    find: (which, signal) => reader.find(which, signal),
    list: (options) => reader.list(options),
    create: refuseAtOnce,
    editor: refuseAtOnce,
  };
}
