/*
 * A backup goes on reading its temporary snapshot after the dataset is destroyed (X12). The sweep waits for that snapshot, which ends
 * with its member at the latest.
 */
import { isTemporarySnapshot } from "@holdfast/item-store/internal";
import {
  BACKUP_SNAPSHOT,
  type BaseRecord,
  DatasetSection,
  type DatasetTree,
  isBackupBase,
} from "@holdfast/volume/internal";
import type { ServiceContext } from "../service.ts";

/** True for a base that outlasts its dataset. A continuous backup reads the changes since its bookmark. */
export async function isLingering({ bases }: DatasetTree, base: BaseRecord): Promise<boolean> {
  if (isBackupBase(base))
    return (await bases.get({ ...base, kind: "snapshot", name: BACKUP_SNAPSHOT })) !== undefined;
  return (
    isTemporarySnapshot(base.name) &&
    (await bases.isEphemeral(base)) &&
    (await bases.holds(base)).length === 0
  );
}

/** True if the sweep of a destroyed dataset must wait. */
export async function hasLingering(tree: DatasetTree, dataset: bigint): Promise<boolean> {
  for (const base of await tree.bases.decidedOf(dataset)) if (await isLingering(tree, base)) return true;
  const sent = await tree.bases.get({ dataset, kind: "snapshot", name: BACKUP_SNAPSHOT });
  return sent !== undefined || (await tree.isDestroyedSinceCut(dataset));
}

/** Starts the sweeps that may have waited for the snapshots that were just destroyed. */
export async function resumeSweeps({
  committer,
  operationHost,
}: Pick<ServiceContext, "committer" | "operationHost">): Promise<void> {
  const mark = await committer.read(({ datasets }) => datasets.section(DatasetSection.destroyed).first());
  if (mark !== undefined) operationHost?.onDatasetDestroyed?.();
}
