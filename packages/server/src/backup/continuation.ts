/* Lets a volume that is being restored continue the chain of its backup. Its only member is the one that restores it. */
import { MAIN_DATASET } from "@holdfast/item-store/internal";
import {
  backupBookmarkName,
  backupGuid,
  type ReserveIdsRequest,
  type ResumeBackupRequest,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { emptyHead } from "../objects/recording.ts";
import type { Edit } from "./backup-bases.ts";

/** The edits that create datasets, stores and drafts of `rid` with given ids. The restore then fills them. */
export function reservations(rid: bigint, { counters, entries }: ReserveIdsRequest): readonly Edit[] {
  const raise: Edit = async ({ datasets, objects }) => {
    await datasets.amendLedger({ nextDataset: counters.nextDataset });
    await objects.ledger.skipIds(counters.lastObject);
  };
  const creations = entries.map(({ dataset, store, object }): Edit => async ({ datasets, objects }) => {
    if (dataset !== undefined)
      await (dataset.id === MAIN_DATASET ? datasets.put(dataset) : datasets.enter(dataset));
    if (store !== undefined) await objects.stores.put(store.name, store);
    if (object === undefined) return;
    await objects.putHead(emptyHead(object));
    await objects.drafts.add(rid, object.id);
  });
  return [raise, ...creations];
}

/** The edits after which the content counts as sent. Each receive has raised the cut, so all items lie below the present one. */
export async function resumption(trees: VolumeTrees, request: ResumeBackupRequest): Promise<readonly Edit[]> {
  const { cut } = trees.state;
  const bookmark = {
    kind: "bookmark",
    name: backupBookmarkName(cut),
    guid: backupGuid(cut),
    cut,
    createdMs: request.createdMs,
    state: "whole",
  } as const;
  const edits: Edit[] = [];
  for await (const { id } of trees.datasets.all())
    edits.push(
      async ({ datasets }) =>
        await datasets.bases.put({ ...bookmark, dataset: id, creation: await datasets.takeCreation() }),
    );
  edits.push(async (later) => {
    await later.datasets.backup.write({ target: request.target, state: request.state, everyMs: 0, cut });
    if (request.address !== undefined)
      await later.datasets.backup.setAddress(request.target, request.address);
    later.amend({ lastBackupMs: Math.max(1, request.createdMs) });
  });
  return edits;
}
