/* Adds the names of datasets to the served ranges of a status. The server knows only their numbers. */
import { CancelledError, type Clock, defer, makeAborter } from "@holdfast/environment/internal";
import {
  type DatasetDirectory,
  MAIN_DATASET,
  MAIN_DATASET_NAME,
  StoreClosedError,
} from "@holdfast/item-store/internal";
import { ClosedError, type StatusReply } from "@holdfast/volume";

/** A status is needed most when the volume is stuck, so it waits only this long for names. */
const CATALOG_WAIT_MS = 1000;

/** The status with the names that the directory gives in time. */
export async function withDatasetNames(
  status: StatusReply,
  directory: DatasetDirectory,
  clock: Clock,
): Promise<StatusReply> {
  const names = new Map([[MAIN_DATASET, MAIN_DATASET_NAME]]);
  const limit = makeAborter();
  using _ = defer(clock.at(clock.now() + CATALOG_WAIT_MS, () => limit.abort()));
  try {
    for (const { dataset } of status.served)
      if (!names.has(dataset)) names.set(dataset, (await directory.find(dataset, limit.signal))?.name ?? "");
  } catch (error) {
    if (!(
      error instanceof CancelledError ||
      error instanceof StoreClosedError ||
      error instanceof ClosedError
    ))
      throw error;
  }
  return {
    ...status,
    served: status.served.map((range) => ({ ...range, datasetName: names.get(range.dataset) ?? "" })),
  };
}
