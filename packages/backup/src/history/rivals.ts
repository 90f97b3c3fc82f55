/* The histories beside the main one, which releases up to 0.6 wrote for copies and superseded databases. */
import { pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { claimOf } from "../format/claim-names.ts";
import { type History, isSide } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { GRACE_MS } from "./branches.ts";
import { lineageOf } from "./lineage.ts";
import { describe } from "./origins.ts";
import { endOf, type HistoryEnd, type Survey } from "./survey.ts";

/** What the other histories mean for a restore. */
export interface Rivals {
  /** The error with which a restore must refuse, because a person must choose a history. */
  readonly conflict?: BackupError;
  /** The histories with recent writes, which the restore leaves out. */
  readonly leftOut: readonly History[];
}

/** In format 6, a copy that has kept writing for longer than this after the original's last write may be the database that is in use. */
const SIDE_BY_SIDE_MS = 60_000;

/**
 * Finds the histories that a restore leaves out. A backup of format 6 has no claims, so there one of them may have
 * confirmed writes, and the restore must refuse.
 *
 * @param atMs - The time to restore. Later writes cause no refusal.
 */
export async function findRivals(
  access: BucketAccess,
  { histories, main }: Survey,
  atMs: number = Infinity,
): Promise<Rivals> {
  const leftOut: History[] = [];
  if (main === undefined) return { leftOut };
  const [lineage, mainMs] = [lineageOf(main.history, histories), main.newest?.timeMs ?? 0];
  const isClaimed = claimOf(main.stored) > 0;
  let [rival, rivalMs]: [HistoryEnd | undefined, number] = [undefined, -Infinity];
  for (const other of histories.filter(
    (each) => !lineage.includes(each) && (!isClaimed || isSide(each.link)),
  )) {
    const end = await endOf(access, other);
    const otherMs = end.newest?.timeMs ?? 0;
    // The first full copy of a lost machine may have arrived late. So a history that began after the main one's last
    // moment, and is no known copy, may be the true successor.
    const mayBeHeir = other.link?.kind !== "copies" && other.createdMs > mainMs;
    const isRival = !isClaimed && Math.min(otherMs, atMs) > mainMs + (mayBeHeir ? 0 : SIDE_BY_SIDE_MS);
    if (isRival && otherMs > rivalMs) [rival, rivalMs] = [end, otherMs];
    if (
      otherMs > (isClaimed ? Math.max(main.history.createdMs, mainMs - GRACE_MS) : mainMs - SIDE_BY_SIDE_MS)
    )
      leftOut.push(other);
  }
  if (rival === undefined) return { leftOut };
  const { address } = access.bucket;
  const keep = (which: string, { history, newest }: HistoryEnd): string =>
    `To keep ${which} ${describe({}, newest)}, run \`${suggestedCommand(["holdfast", "restore", address, pathOperand("chosen/"), "--history", history.id, "--take-over"])}\`.`;
  const message = `two databases have sent to ${address}. Stop both, and keep the one that people use. ${keep("the last owner", main)} ${keep("the copy", rival)}`;
  return { leftOut, conflict: new BackupError("ERR_HOLDFAST_BACKUP_CONFLICT", message) };
}
