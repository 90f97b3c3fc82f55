/*
 * The marks that a replication job leaves at its source: holds on the snapshots of a transfer, and a bookmark of the snapshot that the
 * target has. The new bookmark is created before the holds are released and, if there is room for both, before the old bookmark is
 * destroyed. So a base for the next transfer always exists.
 */
import { type DatasetVersion, hasCode, type TransferStep, unlessError } from "@holdfast/environment/internal";
import { BOOKMARKS_MAX } from "@holdfast/item-store/internal";
import type { Dataset } from "@holdfast/datasets/internal";
import { JOB_MARK_PREFIX } from "@holdfast/volume/internal";
import { GONE } from "./endpoint-parts.ts";

/** A job, and the signal of its call. */
export interface ReplicationJobCall {
  readonly job: string;
  readonly signal: AbortSignal | undefined;
}

/** Holds the snapshots of a step. */
export async function holdStep(
  dataset: Dataset,
  { from, to }: TransferStep,
  { job, signal }: ReplicationJobCall,
): Promise<void> {
  for (const version of [to, from]) {
    if (version?.kind !== "snapshot") continue;
    const { name, guid } = version;
    await dataset.hold(name, tagOf(job), { guid, signal }).catch(async (error: unknown) => {
      if (!hasCode(error, "ERR_HOLDFAST_SNAPSHOT_LIMIT")) throw error;
      // At the limit of holds, the snapshot is protected anyway, unless all holds belong to other jobs, which may release them too soon.
      const { holds } = await dataset.at(name).info({ signal });
      if (holds.every((tag) => tag.startsWith(JOB_MARK_PREFIX))) throw error;
    });
  }
}

/** Moves the job's bookmark to `to`. */
export async function moveBookmark(
  dataset: Dataset,
  to: DatasetVersion,
  { job, signal }: ReplicationJobCall,
): Promise<void> {
  const prefix = `${tagOf(job)}:`;
  const all = await dataset.bookmarks({ signal });
  const own = all.filter(({ name }) => name.startsWith(prefix));
  const destroyOld = async (): Promise<void> => {
    for (const { name, guid } of own)
      if (guid !== to.guid) await unlessError(dataset.destroyBookmark(name, { guid, signal }), ...GONE);
  };
  // At the limit of bookmarks, destroy the old one first. The held snapshot serves as the base meanwhile.
  const needsRoom = all.length >= BOOKMARKS_MAX && to.kind === "snapshot";
  if (needsRoom) await destroyOld();
  if (!own.some(({ guid }) => guid === to.guid))
    await dataset.bookmark(to.kind === "bookmark" ? `#${to.name}` : to.name, prefix + to.guid, {
      guid: to.guid,
      signal,
    });
  if (!needsRoom) await destroyOld();
}

/** Destroys the job's bookmarks. */
export async function destroyBookmarks(dataset: Dataset, { job, signal }: ReplicationJobCall): Promise<void> {
  for (const { name, guid } of await dataset.bookmarks({ signal }))
    if (name.startsWith(`${tagOf(job)}:`))
      await unlessError(dataset.destroyBookmark(name, { guid, signal }), ...GONE);
}

/** Releases all holds of the job. */
export async function releaseHolds(dataset: Dataset, { job, signal }: ReplicationJobCall): Promise<void> {
  for (const { name, guid, holds } of await dataset.snapshots({ signal }))
    if (holds.includes(tagOf(job))) await dataset.release(name, tagOf(job), { guid, signal });
}

function tagOf(job: string): string {
  return JOB_MARK_PREFIX + job;
}
