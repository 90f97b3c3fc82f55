/*
 * The last step of `holdfast restore --take-over`: makes the restored database the owner of the backup's address. The
 * restore has already claimed the address, before it read the backup.
 */
import { HoldfastError, pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { locationOf } from "@holdfast/monitoring";
import { superOf, volumeInFolder } from "@holdfast/volume-node";
import { FORMAT_VERSION, VolumeError } from "@holdfast/volume/internal";
import type { BackupSource } from "../input/backup-input.ts";
import { describeError } from "../output/output.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { withBucket } from "../reach/with-bucket.ts";
import { runSendOnce, sendOnce } from "./backup-sending.ts";

/**
 * Checks before a restore that the restored database could send to the backup's address. Returns the function that
 * takes the address over, to be called after the restore.
 */
export async function prepareTakeOver(
  { path: address, isQuiet }: BackupSource,
  url: string,
  reach: ReachOptions,
): Promise<(ending: AbortSignal) => Promise<void>> {
  await withBucket({ address, url }, () => Promise.resolve());
  return async (ending) => {
    try {
      ending.throwIfAborted();
      // The folder's volume exists only after the restore, so it is looked up here.
      const volume = volumeInFolder(url) ?? url;
      await sendOnce({ ...reach, url: volume, address, keepMs: undefined, takesOver: "restored", isQuiet });
    } catch (error) {
      const words = ["holdfast", "backup", pathOperand(locationOf(url)), pathOperand(address), "--take-over"];
      throw new UnfinishedTakeOverError(ending.aborted ? ending.reason : error, suggestedCommand(words));
    }
  };
}

/**
 * `holdfast restore --history --take-over` on an existing database: makes it the owner of the backup's address if it
 * has the last state of the chosen history. Nothing is restored, and its programs may keep running. Any other existing
 * target is refused.
 */
export async function takeOverInPlace(
  { path: address, moment, isQuiet }: BackupSource,
  url: string,
  { refusal, ...reach }: ReachOptions & { readonly refusal: Error },
): Promise<void> {
  const volume = volumeInFolder(url) ?? url;
  // Joining would upgrade the volume of an earlier release, perhaps only to refuse it.
  if (
    moment?.history === undefined ||
    moment.atMs !== undefined ||
    (await superOf(volume)).superBlock.formatVersion !== FORMAT_VERSION
  )
    throw refusal;
  // The error for a target that is not the database of the chosen history. The usual error for an existing target
  // advises --force, which here would destroy the other one of two conflicting databases.
  const message = `${url} holds another database than the history ${moment.history}: give the folder of that one, or a new folder`;
  const takesOver = {
    history: moment.history,
    refusal: new VolumeError("ERR_HOLDFAST_VOLUME_EXISTS", message, url),
  };
  await runSendOnce({ ...reach, url: volume, address, keepMs: undefined, takesOver, isQuiet });
}

/** A failure after the restore. It keeps the code of its cause, and so the exit code. */
class UnfinishedTakeOverError extends HoldfastError {
  static override readonly name: string = "UnfinishedTakeOverError";

  constructor(cause: unknown, command: string) {
    const { code, message } = describeError(cause);
    const { category, facts } =
      cause instanceof HoldfastError ? cause : { category: "io" as const, facts: {} };
    const advice = `the database is restored, but the take-over has not ended: finish it with ${command}`;
    super(code, category, `${message}; ${advice}`, facts, { cause });
  }
}
