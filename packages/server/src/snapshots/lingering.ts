/*
 * A backup goes on reading its temporary snapshot after the dataset is destroyed (X12). The sweep waits for that snapshot, which ends
 * with its member at the latest.
 */
import { isTemporarySnapshot } from "@holdfast/item-store/internal";
import { type BaseRecord, DatasetSection, type DatasetTree } from "@holdfast/volume/internal";
import type { ServiceContext } from "../service.ts";

/** True for a snapshot that outlasts its dataset. */
export async function isLingering({ bases }: DatasetTree, base: BaseRecord): Promise<boolean> {
  return (
    isTemporarySnapshot(base.name) &&
    (await bases.isEphemeral(base)) &&
    (await bases.holds(base)).length === 0
  );
}

/** True if the sweep of a destroyed dataset must wait. */
export async function hasLingering(tree: DatasetTree, dataset: bigint): Promise<boolean> {
  for (const base of await tree.bases.decidedOf(dataset)) if (await isLingering(tree, base)) return true;
  return false;
}

/** Starts the sweeps that may have waited for the snapshots that were just destroyed. */
export async function resumeSweeps({
  committer,
  operationHost,
}: Pick<ServiceContext, "committer" | "operationHost">): Promise<void> {
  const mark = await committer.read(({ datasets }) => datasets.section(DatasetSection.destroyed).first());
  if (mark !== undefined) operationHost?.onDatasetDestroyed?.();
}
