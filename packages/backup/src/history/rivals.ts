/* Judges the histories beside the main one. If one of them may belong to the database that people use, only a person can choose. */
import { suggestedCommand } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { nodeClock } from "@holdfast/platform-node";
import { claimOf } from "../format/claim-names.ts";
import { type History, isoTime } from "../format/names.ts";
import type { BucketAccess } from "../format/piece-file.ts";
import { GRACE_MS, OVERLAP_MS } from "./branches.ts";
import { lineageOf } from "./lineage.ts";
import { endOf, type Survey } from "./survey.ts";

/** What the other histories mean for a restore. */
export interface Rivals {
  /** Present if the restore must refuse. */
  readonly conflict?: BackupError;
  /** With a conflict: a later moment of the owner ends it, if the others stay silent. */
  readonly untilMs?: number;
  /** The histories with recent writes, which the restore leaves out. */
  readonly leftOut: readonly History[];
}

/** A copy that has written for longer than this after the original may be the database that is in use. */
const SIDE_BY_SIDE_MS = 60_000;

/** @param atMs - Later writes do not count. */
export async function findRivals(
  access: BucketAccess,
  { histories, main }: Survey,
  atMs: number = Infinity,
): Promise<Rivals> {
  const leftOut: History[] = [];
  if (main === undefined) return { leftOut };
  const [lineage, mainMs] = [lineageOf(main.history, histories), main.newest?.timeMs ?? 0];
  const isClaimed = claimOf(main.stored) > 0;
  // An owner begins a history only on a person's decision, which settles all earlier ones.
  const isOpen = (other: History): boolean =>
    !lineage.includes(other) && (!isClaimed || other.number >= main.history.number);
  let [rival, rivalMs]: [History | undefined, number] = [undefined, -Infinity];
  for (const other of histories.filter(isOpen)) {
    const otherMs = (await endOf(access, other)).newest?.timeMs ?? 0;
    // In format 6, the late first base of a lost machine may have taken the place of a history that began after it.
    const mayBeHeir = !isClaimed && other.link?.kind !== "copies" && other.createdMs > mainMs;
    const isSuperseded = other.link?.kind === "leaves";
    const limitMs = isSuperseded ? other.createdMs + OVERLAP_MS : mainMs + (mayBeHeir ? 0 : SIDE_BY_SIDE_MS);
    if (Math.min(otherMs, atMs) > limitMs && otherMs > rivalMs) [rival, rivalMs] = [other, otherMs];
    if (isSuperseded || otherMs > mainMs - SIDE_BY_SIDE_MS) leftOut.push(other);
  }
  const untilMs = rivalMs + GRACE_MS;
  // The owner's clock may be ahead, so the reader's must agree.
  if (rival === undefined || Math.min(mainMs, nodeClock.wallMs()) > untilMs) return { leftOut };
  const { address } = access.bucket;
  const keep = (which: string, { id }: History, lastMs: number): string =>
    `To keep ${which}, whose last write is from ${isoTime(lastMs)}, run \`${suggestedCommand(["holdfast", "restore", address, "chosen/", "--history", id, "--take-over"])}\`.`;
  // Either may be the dead one, so neither command is a default.
  const message = [
    `two copies of the database have sent to ${address}. Choose the one that people use, and stop the other. Its command leaves out the writes of the other, and then a start on an empty disk works.`,
    keep("the one that took the address last", main.history, mainMs),
    keep(rival.link?.kind === "leaves" ? "an earlier owner that has gone on" : "the copy", rival, rivalMs),
  ].join(" ");
  return { leftOut, untilMs, conflict: new BackupError("ERR_HOLDFAST_BACKUP_CONFLICT", message) };
}
