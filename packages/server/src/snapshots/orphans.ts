/*
 * An ephemeral snapshot is destroyed when its member is gone and it has no hold (U12).
 */
import { type BaseRecord, NoSpaceError } from "@holdfast/volume";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { ServiceContext } from "../service.ts";
import { changeSome, STEP_DATASETS_MAX } from "./steps.ts";
import { resumeSweeps } from "./lingering.ts";

/**
 * Destroys all such snapshots. It commits nothing if there are none.
 *
 * @param removed - A member that is gone, although its farewell may not be recorded yet.
 */
export async function destroyOrphans(
  context: Pick<ServiceContext, "committer" | "compactor" | "operationHost">,
  removed: bigint | undefined,
): Promise<void> {
  const { committer, compactor } = context;
  try {
    while ((await committer.read((trees) => someOrphans(trees, removed))).length > 0) {
      await committer.mutate(async (trees) =>
        changeSome(trees, await someOrphans(trees, removed), (base) => trees.datasets.bases.remove(base)),
      );
      compactor.lookForWork();
      await resumeSweeps(context);
    }
  } catch (error) {
    // The snapshots stay recorded, so this is retried when the next member leaves, or by the next server.
    if (!(error instanceof NoSpaceError) && !committer.isStopped) throw error;
  }
}

async function someOrphans(
  { datasets: { bases }, members }: VolumeTrees,
  removed: bigint | undefined,
): Promise<readonly BaseRecord[]> {
  const orphans: BaseRecord[] = [];
  for await (const { base, owner } of bases.ephemeral()) {
    const isOwned = owner !== removed && (await members.living(owner)) !== undefined;
    if (isOwned || (await bases.holds(base)).length > 0) continue;
    if (orphans.push(base) === STEP_DATASETS_MAX) break;
  }
  return orphans;
}
