/* The second step of `holdfast restore --take-over`. */
import { HoldfastError, pathOperand, suggestedCommand } from "@holdfast/environment/internal";
import { locationOf, volumeInFolder } from "@holdfast/volume-node/light";
import type { BackupSource } from "../input/backup-input.ts";
import { describeError } from "../output/output.ts";
import type { ReachOptions } from "../reach/reach.ts";
import { withBucket } from "../reach/with-bucket.ts";
import { sendOnce } from "./backup-sending.ts";

/** Refuses an address that this database could never send to. Returns the step that follows the restore. */
export async function prepareTakeOver(
  { path: address, isQuiet }: BackupSource,
  url: string,
  reach: ReachOptions,
): Promise<(ending: AbortSignal) => Promise<void>> {
  await withBucket({ address, url }, () => Promise.resolve());
  return async (ending) => {
    try {
      ending.throwIfAborted();
      // The folder has its volume only now.
      const volume = volumeInFolder(url) ?? url;
      await sendOnce({ ...reach, url: volume, address, keepMs: undefined, takesOver: true, isQuiet });
    } catch (error) {
      const words = ["holdfast", "backup", pathOperand(locationOf(url)), pathOperand(address), "--take-over"];
      throw new UnfinishedTakeOverError(ending.aborted ? ending.reason : error, suggestedCommand(words));
    }
  };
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
