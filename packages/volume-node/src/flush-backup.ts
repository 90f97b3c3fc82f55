import { BackupError } from "@holdfast/member";
import type { VolumePort } from "./volume-port.ts";

/** The problems that need an operator. All others may be transient. */
const LASTING_CODES = ["ERR_HOLDFAST_BACKUP_REFUSED", "ERR_HOLDFAST_BACKUP_CONFLICT"] as const;

/**
 * Waits until the continuous backup has the earlier writes of this member, or of all. Any member may send them. "for a
 * program" covers all members too, and says that an application relies on the result, so a step may be sent even without a
 * change.
 *
 * @throws {@link BackupError}
 */
export async function flushBackup(
  volume: VolumePort,
  whose: "own" | "all" | "for a program",
  signal: AbortSignal | undefined,
): Promise<void> {
  const { continuous } = await volume.joined().backupParts();
  const { problem } = await continuous.flush(whose, signal);
  if (problem === undefined) return;
  throw new BackupError(
    LASTING_CODES.find((code) => code === problem.code) ?? "ERR_HOLDFAST_BACKUP_UNAVAILABLE",
    problem.message,
  );
}
