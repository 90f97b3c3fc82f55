/*
 * Which history a restore takes. Each restored, moved or copied volume writes a history of its own. Such a history succeeds its parent only
 * if the parent has sent nothing since. So a copy that runs beside the original never takes the original's place.
 */
import { BackupError } from "@holdfast/member";
import { HISTORIES, type History, type Moment, parseHistory } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { listLevel, listTail, momentsOf } from "./chains.ts";

/** The histories of a bucket, oldest first. */
export async function listHistories({ bucket, signal }: BucketAccess): Promise<readonly History[]> {
  const histories = (await bucket.folders(HISTORIES, signal)).map((name) => {
    const history = parseHistory(name);
    if (history !== undefined) return history;
    // It may be the newest history, so passing over it could restore old data.
    throw new BackupError(
      "ERR_HOLDFAST_BACKUP_DAMAGED",
      `${bucket.address} has the folder ${JSON.stringify(HISTORIES + name)}, which this release has not written: move it away, or use a later release`,
    );
  });
  return histories.sort((a, b) => a.number - b.number);
}

/**
 * The history that a restore takes; undefined if there is none.
 *
 * @param own - For a sender: its next moment outdates its children, and only the link to its parent is checked in the bucket.
 */
export async function mainHistory(
  access: BucketAccess,
  histories: readonly History[],
  own?: History,
): Promise<History | undefined> {
  // A parent is pruned only behind its one successor.
  const isRoot = (history: History): boolean =>
    history.link?.kind === "replaces" ||
    (history.link?.kind === "follows" && parentOf(history, histories) === undefined);
  let main = histories.findLast(isRoot) ?? histories[0];
  while (main !== undefined && main.id !== own?.id) {
    const heir = heirOf(main, histories);
    if (heir === undefined) break;
    const isChecked = own === undefined || own.id === heir.id;
    if (isChecked && (await hasOutlived(access, main, heir))) break;
    main = heir;
  }
  return main;
}

/** A history and its ancestors, youngest first. */
export function lineageOf(history: History, histories: readonly History[]): readonly History[] {
  const lineage: History[] = [];
  for (let next: History | undefined = history; next !== undefined; next = parentOf(next, histories))
    lineage.push(next);
  return lineage;
}

/** The histories that name this one as their parent. */
export function childrenOf({ id, number }: History, histories: readonly History[]): readonly History[] {
  return histories.filter((other) => other.link?.parent === id && other.number > number);
}

/** The newest moment that a history names. */
export async function newestMoment(access: BucketAccess, history: History): Promise<Moment | undefined> {
  return momentsOf(await listTail(access, history)).at(-1);
}

function parentOf({ link, number }: History, histories: readonly History[]): History | undefined {
  return histories.find((other) => other.id === link?.parent && other.number < number);
}

/** The first of the children that have seen most of their parent. */
function heirOf(parent: History, histories: readonly History[]): History | undefined {
  const followers = childrenOf(parent, histories).filter(({ link }) => link?.kind === "follows");
  return followers.sort((a, b) => (b.link?.after ?? 0) - (a.link?.after ?? 0))[0];
}

/** The last PUT of a lost machine may land after the restore. That piece is older than the heir, and no step builds on it. */
async function hasOutlived(access: BucketAccess, parent: History, heir: History): Promise<boolean> {
  const after = heir.link?.after ?? 0;
  for (const level of ["0", "base"] as const)
    for await (const { from, to } of listLevel(access, parent, { level, after }))
      if (to.timeMs >= heir.createdMs || (from?.number ?? 0) > after) return true;
  return false;
}
