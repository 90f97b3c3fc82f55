/* Adds the names of datasets to the served ranges of a status. The server knows only their numbers. */
import { CancelledError, type Clock, makeAborter } from "@holdfast/environment";
import { type Catalog, MAIN_DATASET, MAIN_DATASET_NAME, StoreClosedError } from "@holdfast/item-store";
import type { StatusReply } from "@holdfast/volume";

/** A status is needed most when locks are stuck, so it waits only this long for those of the catalog. */
const CATALOG_WAIT_MS = 1000;

/** The status with the names that the catalog gives in time. */
export async function withDatasetNames(
  status: StatusReply,
  catalog: Catalog,
  clock: Clock,
): Promise<StatusReply> {
  const names = new Map([[MAIN_DATASET, MAIN_DATASET_NAME]]);
  const isNamed = (): boolean => status.served.every(({ dataset }) => names.has(dataset));
  const limit = makeAborter();
  const cancelLimit = clock.at(clock.now() + CATALOG_WAIT_MS, () => limit.abort());
  try {
    for await (const { id, name } of isNamed() ? [] : catalog.entries(limit.signal)) {
      names.set(id, name);
      if (isNamed()) break;
    }
  } catch (error) {
    if (!(error instanceof CancelledError || error instanceof StoreClosedError)) throw error;
  } finally {
    cancelLimit();
  }
  return {
    ...status,
    served: status.served.map((range) => ({ ...range, datasetName: names.get(range.dataset) ?? "" })),
  };
}
