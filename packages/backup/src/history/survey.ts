/*
 * Finds the main history, which a restore reads: the one with program data under the highest claim. A claim under which
 * no data was sent is ignored.
 */
import { BackupError } from "@holdfast/member";
import { isBarrier } from "../format/barrier.ts";
import { claimOf } from "../format/claim-names.ts";
import {
  HISTORIES,
  type History,
  isProvisional,
  type Moment,
  parseHistory,
  parseMark,
  type Piece,
} from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { firstPiece, listTail, momentsOf } from "./chains.ts";
import { unclaimedMain } from "./lineage.ts";

/** The newest moments of a history in the bucket, and the files that restore them. */
export interface HistoryEnd {
  readonly history: History;
  /** A short listing of the history's files that is enough to restore its end; see {@link listTail}. */
  readonly tail: readonly Piece[];
  /**
   * The last moment that is not provisional, which means that a program has stored data in the database. Only this
   * moment decides which database owns the address.
   */
  readonly stored: Moment | undefined;
  /**
   * The moment that a restore gives: the last one with data from a program, or the last later one that builds on it
   * without such data.
   */
  readonly newest: Moment | undefined;
}

/** What an address holds. */
export interface Survey {
  /** All histories at the backup's address, oldest first. */
  readonly histories: readonly History[];
  /** The ids of the histories to which an owner has sent, or is about to. */
  readonly claimed: ReadonlySet<string>;
  /** The end of the main history, which a restore takes by default. Undefined if the address has no history. */
  readonly main: HistoryEnd | undefined;
}

/**
 * Lists the histories of an address, and finds the main one. Successive owners share one history, so the number of
 * listings does not grow with the number of owners.
 */
export async function surveyAddress(access: BucketAccess): Promise<Survey> {
  const names = await access.bucket.folders(HISTORIES, access.signal);
  const claimed = new Set(names.flatMap((name) => parseMark(name) ?? []));
  const histories = names
    .filter((name) => parseMark(name) === undefined)
    .map((name) => parseHistory(name) ?? refuseFolder(access, name))
    .filter((history) => !isBarrier(history))
    .sort((a, b) => a.number - b.number);
  const ends = await Promise.all(
    histories.filter(({ id }) => claimed.has(id)).map((history) => endOf(access, history)),
  );
  const [highest] = ends.sort((a, b) => claimOf(b.stored) - claimOf(a.stored));
  if (claimOf(highest?.stored) > 0) return { histories, claimed, main: highest };
  const main = await unclaimedMain(access, histories);
  return { histories, claimed, main: main && (await endOf(access, main)) };
}

/** Lists the end of a history. */
export async function endOf(access: BucketAccess, history: History): Promise<HistoryEnd> {
  const tail = await listTail(access, history);
  const stored = momentsOf(tail).findLast((moment) => !isProvisional(moment));
  const heirs = new Map(stored && [[stored.name, stored]]);
  for (const { from, to } of tail)
    if (isProvisional(to) && heirs.has(from?.name ?? "")) heirs.set(to.name, to);
  return { history, tail, stored, newest: [...heirs.values()].at(-1) };
}

/**
 * True if a base is newer than the listed end of a history. The levels are listed one after another, so a listing misses
 * steps that were merged into a base, and pruned, in between.
 */
export async function hasLaterBase(access: BucketAccess, { history, stored }: HistoryEnd): Promise<boolean> {
  return (await firstPiece(access, history, { level: "base", after: stored?.number ?? 0 })) !== undefined;
}

/**
 * Throws for a folder among the histories whose name this release cannot parse. It may be the newest history, so
 * ignoring it could restore old data.
 */
function refuseFolder({ bucket }: BucketAccess, name: string): never {
  throw new BackupError(
    "ERR_HOLDFAST_BACKUP_DAMAGED",
    `${bucket.address} has the folder ${JSON.stringify(HISTORIES + name)}, which this release has not written: use a later release, or give the backup a new address. Move it away only if no release has written it, or a restore may lack the newest data`,
  );
}
