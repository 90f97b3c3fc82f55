/* The snapshots and bookmarks of a continuous backup. Their number may exceed one commit, so each change is a list of edits in a safe order. */
import {
  BACKUP_SNAPSHOT,
  backupBookmarkName,
  type BackupRecord,
  type BaseRecord,
  type DatasetTree,
  isBackupBase,
} from "@holdfast/volume/internal";
import type { Committer } from "../commits/committer.ts";
import type { VolumeTrees } from "../commits/volume-trees.ts";
import { changeSome } from "../snapshots/steps.ts";

/** A small change of the trees. */
export type Edit = (trees: VolumeTrees) => Promise<unknown>;

/** Applies edits in their order, in as few commits as possible. */
export async function commitEdits(committer: Committer, edits: readonly Edit[]): Promise<void> {
  await stageEdits(committer, edits);
  if (edits.length > 0) await committer.commitStaged();
}

/** Like {@link commitEdits}, but the last edits wait for the next commit. */
export async function stageEdits(committer: Committer, edits: readonly Edit[]): Promise<void> {
  let left = edits;
  const step = (trees: VolumeTrees): Promise<readonly Edit[]> =>
    changeSome(trees, left, (edit) => edit(trees));
  while (left.length > 0) {
    left = await committer.stage(step);
    if (left.length > 0) await committer.commitStaged();
  }
}

/** Changes the backup's record, if there is one. */
export function amendRecord(change: Partial<BackupRecord>): Edit {
  return async ({ datasets: { backup } }) => {
    const record = await backup.read();
    await backup.write(record && { ...record, ...change });
  };
}

/** The cut from which a dataset's changes are read. A bookmark above `sentCut` is left over from an interrupted confirmation. */
export async function baseCutOf(
  { bases }: DatasetTree,
  dataset: bigint,
  sentCut: number,
): Promise<number | undefined> {
  const all = await bases.of(dataset);
  return all.findLast((base) => base.kind === "bookmark" && isBackupBase(base) && base.cut <= sentCut)?.cut;
}

/** Adds a bookmark of the backup's snapshot, unless the dataset was destroyed meanwhile. */
export function addBookmark(dataset: bigint): Edit {
  return async ({ datasets }) => {
    if ((await datasets.get(dataset)) === undefined) return;
    const snapshot = await datasets.bases.get({ dataset, kind: "snapshot", name: BACKUP_SNAPSHOT });
    if (snapshot === undefined) throw new RangeError("the snapshot has ended with its sender");
    await datasets.bases.put({ ...snapshot, kind: "bookmark", name: backupBookmarkName(snapshot.cut) });
  };
}

/** Removes the backup's bases of a dataset, except the bookmark of this cut. */
export function keepOnlyBookmark(dataset: bigint, cut: number): Edit {
  return async ({ datasets: { bases } }) => {
    for (const base of await bases.of(dataset))
      if (isBackupBase(base) && base.name !== backupBookmarkName(cut)) await bases.remove(base);
  };
}

/** The edits that remove the backup's snapshots. */
export async function snapshotRemovals({ datasets }: VolumeTrees): Promise<readonly Edit[]> {
  const edits: Edit[] = [];
  for await (const { base } of datasets.bases.ephemeral()) if (isBackupBase(base)) edits.push(removal(base));
  return edits;
}

/** The edits that remove the backup's snapshots and bookmarks. */
export async function baseRemovals({ datasets }: VolumeTrees): Promise<readonly Edit[]> {
  const edits: Edit[] = [];
  for await (const base of datasets.bases.between()) if (isBackupBase(base)) edits.push(removal(base));
  return edits;
}

function removal(base: BaseRecord): Edit {
  return ({ datasets }) => datasets.bases.remove(base);
}
