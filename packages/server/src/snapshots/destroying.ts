/*
 * Destroys a snapshot or a bookmark, or all of one name in a subtree. Only records are removed here: compaction hands down the versions
 * of a cut that has no record (V6).
 *
 * A large subtree takes several commits. Its root is removed last, with the result of the operation, so the next server completes a
 * repeated request.
 */
import {
  type DatasetTree,
  type DestroyBaseRequest,
  EMPTY_BODY,
  isBackupBase,
} from "@holdfast/volume/internal";
import { livingMember } from "../commits/operations.ts";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import type { ServiceContext } from "../service.ts";
import { baseAt, checkUnheld, existingBase, existingDataset, type FoundBase } from "./bases.ts";
import { ProblemError } from "./problems.ts";
import { changeSome } from "./steps.ts";

/** @throws {@link ProblemError} before any change, unless a hold arrives between two commits. */
export async function destroyBases(
  { committer, compactor }: Pick<ServiceContext, "committer" | "compactor">,
  rid: bigint,
  request: DestroyBaseRequest,
): Promise<void> {
  const { operation, seen } = request;
  let left: readonly FoundBase[] | undefined;
  const step = async (trees: VolumeTrees): Promise<readonly FoundBase[]> => {
    const { datasets, members } = trees;
    await livingMember(trees, rid);
    if ((await members.result(rid, operation)) !== undefined) return [];
    const rest = await changeSome(trees, left ?? (await select(datasets, request)), (found) =>
      remove(datasets, found),
    );
    if (rest.length === 0) await members.keepResult(rid, operation, seen, EMPTY_BODY);
    return rest;
  };
  do {
    left = await committer.mutate(step);
    compactor.lookForWork();
  } while (left.length > 0);
}

async function select(
  datasets: DatasetTree,
  { base: address, isRecursive }: DestroyBaseRequest,
): Promise<readonly FoundBase[]> {
  if (isBackupBase(address))
    throw new ProblemError("unknown", await existingDataset(datasets, address.dataset));
  if (!isRecursive) return [await existingBase(datasets, address)];
  if (address.guid !== undefined) await existingBase(datasets, address);
  const top = await existingDataset(datasets, address.dataset);
  const selected: FoundBase[] = [];
  for await (const dataset of datasets.subtree(top)) {
    const base = await baseAt(datasets, { ...address, dataset: dataset.id, guid: undefined });
    if (base === undefined) continue;
    await checkUnheld(datasets, { dataset, base });
    selected.push({ dataset, base });
  }
  if (selected.length === 0) throw new ProblemError("unknown", top);
  return selected.reverse();
}

async function remove(datasets: DatasetTree, found: FoundBase): Promise<void> {
  // The name may have been given again since an earlier commit.
  if ((await datasets.bases.get(found.base))?.creation !== found.base.creation) return;
  await checkUnheld(datasets, found);
  await datasets.bases.remove(found.base);
}
