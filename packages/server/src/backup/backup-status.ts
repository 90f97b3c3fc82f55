/* The status of a continuous backup. */
import { BACKUP_CLOSE_MS, conflictIn, type ContinuousBackupStatus, stopIn } from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";

/** A backup is late when its lag exceeds its interval by this much. A restart of all processes takes less. */
const LATE_MS = 30_000;

/**
 * The lag of a backup whose oldest unsent write has the time `sinceMs`. `roundMs` is how long the current attempt to
 * send has been running.
 */
export function lagOf(
  { everyMs, sinceMs = Infinity }: { readonly everyMs: number; readonly sinceMs: number | undefined },
  nowMs: number,
  roundMs: number = 0,
): Pick<ContinuousBackupStatus, "everyMs" | "lagMs" | "isLate"> {
  const lagMs = Math.max(0, Math.floor(nowMs - sinceMs));
  // An attempt to send that has run for this long makes the backup late, because a deploy might not wait for it to end.
  const isHeldBack = Math.min(lagMs, roundMs) > everyMs + BACKUP_CLOSE_MS;
  return { everyMs, lagMs, isLate: everyMs > 0 && (isHeldBack || lagMs > everyMs + LATE_MS) };
}

/** The status that a volume without a server has recorded; undefined if it has no continuous backup. */
export async function backupStatusAtRest(
  { datasets }: VolumeTrees,
  nowMs: number,
): Promise<ContinuousBackupStatus | undefined> {
  const record = await datasets.backup.read();
  if (!record?.target) return undefined;
  const { target, everyMs, unsentSinceMs: sinceMs } = record;
  const problem = (await datasets.backup.failureOf(record)) ?? conflictIn(record);
  return {
    address: await datasets.backup.addressOf(target),
    ...lagOf({ everyMs, sinceMs }, nowMs),
    hasSender: false,
    ...(problem && { problem }),
    ...(stopIn(record) && { stop: stopIn(record) }),
  };
}
