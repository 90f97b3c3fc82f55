/* How histories descend from each other. */
import type { History } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { listLevel } from "./chains.ts";

/**
 * The main history of a backup in format 6, which has no claims. There each restored or moved volume has a history of its own, which
 * succeeds its parent only if the parent has sent nothing since.
 */
export async function unclaimedMain(
  access: BucketAccess,
  histories: readonly History[],
): Promise<History | undefined> {
  // The search for the main history starts at a root: a history that replaces the earlier ones, or one whose parent is
  // missing. A parent is pruned only when it has a single successor, so that successor can stand in for it.
  const isRoot = (history: History): boolean =>
    history.link?.kind === "replaces" ||
    (history.link?.kind === "follows" && parentOf(history, histories) === undefined);
  let main = histories.findLast(isRoot) ?? histories[0];
  while (main !== undefined) {
    const heir = heirOf(main, histories);
    if (heir === undefined || (await hasOutlived(access, main, heir))) break;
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

/**
 * The number of the last moment of an ancestor that the next history of the lineage continues from. Later moments of
 * that ancestor belong to a database that was superseded.
 */
export function lastInherited(history: History, lineage: readonly History[]): number {
  return lineage[lineage.indexOf(history) - 1]?.link?.after ?? Infinity;
}

function parentOf({ link, number }: History, histories: readonly History[]): History | undefined {
  return histories.find((other) => other.id === link?.parent && other.number < number);
}

/** The child that continues from the latest moment of its parent; the first one if several do. */
function heirOf(parent: History, histories: readonly History[]): History | undefined {
  const followers = histories.filter(
    ({ link, number }) => link?.kind === "follows" && link.parent === parent.id && number > parent.number,
  );
  return followers.sort((a, b) => (b.link?.after ?? 0) - (a.link?.after ?? 0))[0];
}

/**
 * True if the database of the history `parent` went on sending after the database of `heir` was restored from it. The
 * last PUT of a lost machine may land after the restore, and does not count: that file is older than `heir`, and no
 * later file builds on it.
 */
async function hasOutlived(access: BucketAccess, parent: History, heir: History): Promise<boolean> {
  const after = heir.link?.after ?? 0;
  for (const level of ["0", "base"] as const)
    for await (const { from, to } of listLevel(access, parent, { level, after }))
      if (to.timeMs >= heir.createdMs || (from?.number ?? 0) > after) return true;
  return false;
}
