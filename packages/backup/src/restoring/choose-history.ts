/* Chooses the history that a restore reads. */
import type { Logger } from "@holdfast/environment";
import { BackupError } from "@holdfast/member";
import type { History, Link } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { lineageOf, listHistories, mainHistory, newestMoment } from "../history/lineage.ts";

/** The moment that a restore asks for. */
export interface MomentChoice {
  /** The last moment at or before this time, in milliseconds since 1970. By default the newest. */
  readonly atMs?: number | undefined;
  /** The id of a history. By default the main one. */
  readonly history?: string | undefined;
}

/** Where a restore reads. */
export interface ChosenHistory {
  /** The history and its ancestors, youngest first. */
  readonly lineage: readonly History[];
  /** It makes the restored volume the successor of the main history, whichever moment it has. */
  readonly link: Link;
}

/** A copy that has written for longer than this after the original may be the database that is in use. */
const SIDE_BY_SIDE_MS = 60_000;

/** Undefined if the bucket has no history. @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_CONFLICT` if a person must choose. */
export async function chooseHistory(
  access: BucketAccess,
  { atMs = Infinity, history: id }: MomentChoice,
  log: Logger,
): Promise<ChosenHistory | undefined> {
  const { address } = access.bucket;
  const histories = await listHistories(access);
  const main = await mainHistory(access, histories);
  if (main === undefined) return undefined;
  const chosen = id === undefined ? main : histories.find((history) => history.id === id);
  if (chosen === undefined)
    throw new BackupError(
      "ERR_HOLDFAST_BACKUP_MISSING",
      `${address} has no history ${JSON.stringify(id)}; its main one is ${main.id}`,
    );
  const lineage = lineageOf(chosen, histories);
  const { number = 0, timeMs = 0 } = (await newestMoment(access, main)) ?? {};
  for (const other of id === undefined ? histories.filter((history) => !lineage.includes(history)) : []) {
    const otherMs = (await newestMoment(access, other))?.timeMs ?? 0;
    // It began after the main history fell silent, so the first base of a lost machine may have landed late and taken its place.
    const mayBeHeir = other.link?.kind !== "copies" && other.createdMs > timeMs;
    if (Math.min(otherMs, atMs) > timeMs + (mayBeHeir ? 0 : SIDE_BY_SIDE_MS))
      throw new BackupError(
        "ERR_HOLDFAST_BACKUP_CONFLICT",
        `two copies of the database have sent to ${address}: choose one with "holdfast restore" and --history ${main.id} (the original, until ${isoTime(timeMs)}) or --history ${other.id} (the copy, until ${isoTime(otherMs)})`,
      );
    if (otherMs > timeMs - SIDE_BY_SIDE_MS)
      log.warn(
        { event: "backup.copy-left-out", history: other.id },
        "a copy of the database has sent to the backup's address too, and its writes are not restored",
      );
  }
  return { lineage, link: { kind: "follows", parent: main.id, after: number } };
}

/** A time with its milliseconds, as `--at` needs it to name one moment. */
export function isoTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
