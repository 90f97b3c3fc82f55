/*
 * The port through which a catalog finds and changes datasets. The catalog has checked all arguments.
 */
import type {
  CreateDatasetOptions,
  DatasetInfo,
  DatasetInfosOptions,
  DatasetProperties,
  DestroyDatasetOptions,
  RenameDatasetOptions,
} from "../types/datasets.ts";

/** The dataset of a handle. The name is for messages. */
export type OpenedDataset = Pick<DatasetInfo, "id" | "name">;

/** Finds, lists and creates the datasets of a volume. */
export interface DatasetDirectory {
  /** Finds a dataset by its name or its id. */
  find(which: string | bigint, signal: AbortSignal | undefined): Promise<DatasetInfo | undefined>;
  /** The datasets in any order; none if `under` is unknown. */
  list(options: DatasetInfosOptions): Promise<readonly DatasetInfo[]>;
  /** Creates a dataset, and resolves with its id. */
  create(name: string, options: CreateDatasetOptions): Promise<bigint>;
  /** @throws if this directory cannot change datasets. */
  editor(): DatasetEditor;
}

/** Changes existing datasets. */
export interface DatasetEditor {
  rename(
    names: { readonly name: string; readonly newName: string },
    options: RenameDatasetOptions,
  ): Promise<void>;
  /** Destroys a dataset. The call fails if the name no longer refers to the dataset with this id. */
  destroy(dataset: OpenedDataset, options: DestroyDatasetOptions): Promise<void>;
  /** With `keepsPresent`, a user property that exists keeps its value. */
  setProperties(
    dataset: OpenedDataset & { readonly keepsPresent?: boolean },
    properties: DatasetProperties,
    signal: AbortSignal | undefined,
  ): Promise<void>;
  promote(dataset: OpenedDataset, signal: AbortSignal | undefined): Promise<void>;
  allocateIds(dataset: OpenedDataset, count: number, signal: AbortSignal | undefined): Promise<bigint>;
}
