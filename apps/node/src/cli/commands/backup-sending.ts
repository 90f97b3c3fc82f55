/* `holdfast backup` with the address of a continuous backup. The command offers itself as a sender; the server may choose another process. */
import { ContinuousBackup } from "@holdfast/backup";
import { LocationError, openGrowing } from "@holdfast/database";
import { signalWithin, unlessAborted, unlessError } from "@holdfast/environment/internal";
import { BackupError } from "@holdfast/member";
import { isUnfinishedCopy, locationOf } from "@holdfast/monitoring";
import { formatDuration } from "@holdfast/text";
import { flushBackup, LastingVolume, type VolumePort } from "@holdfast/volume-node";
import { MemberItems } from "@holdfast/datasets/internal";
import { withEnding } from "../ending.ts";
import { byteCounter, type Transfer, transferText, withByteProgress } from "../output/byte-progress.ts";
import { makeLog } from "../output/make-log.ts";
import { print, printWarning } from "../output/output.ts";
import { joinWith, type ReachOptions, superForCommand, useAndLeave, withOwnVolume } from "../reach/reach.ts";
import { backupWarnings, withBucket } from "../reach/with-bucket.ts";

/** What to send, and where to. */
export interface SendCommand extends ReachOptions {
  readonly url: string;
  readonly address: string;
  readonly keepMs: number | undefined;
  /**
   * Whether to take the address over. "restored": only if no other database has sent data since this one was restored. A
   * history: only if this database has the last state of that history.
   */
  readonly takesOver: boolean | "restored" | { readonly history: string; readonly refusal: Error };
  readonly isQuiet: boolean;
}

/** Sends the changes since the last moment, and then merges and prunes. */
export async function runSendOnce(command: SendCommand): Promise<void> {
  const { url, isJson } = command;
  const { address, transfer } = await sendOnce(command);
  await print(isJson, { url, address, ...transfer }, [
    `${address} has all writes of ${locationOf(url)}; this command transferred ${transferText(transfer)}`,
  ]);
}

/** The work of {@link runSendOnce}, without its output. */
export function sendOnce(command: SendCommand): Promise<{ address: string; transfer: Transfer }> {
  const { url, keepMs, isJson } = command;
  return withBucket(command, async (bucket) => {
    const [, transfer] = await withGrowingVolume(url, command, (volume, signal) =>
      withByteProgress("backup", command, async (report) => {
        const backup = new ContinuousBackup(bucket, {
          url,
          everyMs: 0,
          keepMs,
          log: backupWarnings(isJson),
          onBytes: byteCounter(report),
        });
        await prepare(backup, volume, { ...command, signal });
        await backup.sendOnce(volume, signal);
      }),
    );
    return { address: bucket.address, transfer };
  });
}

/** Sends until SIGINT or SIGTERM, and then sends the rest. It joins again after an eviction. */
export function runSendEvery(command: SendCommand, everyMs: number): Promise<void> {
  const { url, keepMs, isJson } = command;
  return withBucket(command, (bucket) =>
    withEnding(async (signal) => {
      let count: ((sizeBytes: number) => void) | undefined;
      const log = makeLog(command.isQuiet ? "warn" : "info");
      const backup = new ContinuousBackup(bucket, {
        url,
        everyMs,
        keepMs,
        log,
        onBytes: (sizeBytes) => count?.(sizeBytes),
      });
      const found = await superForCommand(url, command);
      let isPrepared = false;
      const lasting = new LastingVolume({
        open(opening) {
          const open: typeof openGrowing = (path, options) =>
            openGrowing(
              path,
              { ...options, log, pollMaxUs: 0, onLost: opening.onLost },
              { plan: { rest: { isPrivate: false } } },
            );
          // The command's first opening of the volume has a time limit. A reopening, for which the volume's fsid is
          // known, has none.
          return opening.fsid === undefined
            ? joinWith(open, { ...command, found, purpose: "any", own: { unsafeMount: true } }, signal)
            : open(url, { ...opening, listen: command.listen });
        },
        close(membership, options) {
          backup.stop();
          return membership.close(options);
        },
        rejoining: { role: "service", outlastsEvictions: true, log },
        // `start` fails only if this membership has already ended, so its error is ignored.
        onJoined: ({ volume }) => void Promise.allSettled(isPrepared ? [backup.start(volume)] : []),
      });
      await useAndLeave(lasting, isJson, async () => {
        await lasting.repeat((volume) => prepare(backup, volume, { ...command, signal }), signal);
        await lasting.repeat((volume) => backup.begin(volume, signal), signal);
        isPrepared = true;
        await lasting.repeat((volume) => backup.start(volume), signal);
        try {
          await withByteProgress("backup", command, (report) => {
            count = byteCounter(report);
            return sendFirst(lasting, signal);
          });
          await print(isJson, { url, address: bucket.address, everyMs }, [
            `sending the writes of ${locationOf(url)} to ${bucket.address} every ${formatDuration(everyMs)}`,
          ]);
          await unlessAborted(lasting.ended, signal, () => signal.reason);
        } catch (error) {
          if (!signal.aborted) throw error;
        }
        await sendRest(lasting, command);
        await backup.leave(undefined);
      });
    }),
  );
}

/** Removes the backup's record and bookmarks from the volume. */
export async function runForget(url: string, reach: ReachOptions): Promise<void> {
  const isForgotten = await withGrowingVolume(url, reach, async (volume, signal) => {
    const { backup } = await volume.member.status({ signal });
    const { continuous } = await volume.joined().backupParts();
    if (backup?.hasSender === true && (await continuous.stored(signal)).hasOnlySubstitutes !== true)
      throw new BackupError(
        "ERR_HOLDFAST_BACKUP_CONFLICT",
        `a process still sends the backup of ${locationOf(url)}: stop it, or restart it without the option backup`,
      );
    await continuous.reset(undefined, signal);
    return backup !== undefined;
  });
  await print(reach.isJson, { url, isForgotten }, [
    isForgotten
      ? `ended the continuous backup of ${locationOf(url)}; its files stay, and can be restored`
      : `${locationOf(url)} has no continuous backup`,
  ]);
}

function withGrowingVolume<T>(
  url: string,
  reach: ReachOptions,
  use: (volume: VolumePort, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const tell = (warning: string): void => printWarning(reach.isJson, warning);
  const open: typeof openGrowing = (path, options) => openGrowing(path, options, { tell });
  return withOwnVolume(url, { ...reach, open }, (_volume, signal, port) => use(port, signal));
}

async function prepare(
  backup: ContinuousBackup,
  volume: VolumePort,
  { url, takesOver, signal }: SendCommand & { readonly signal: AbortSignal },
): Promise<void> {
  const main = await volume.dataset(undefined, { signal });
  if (isUnfinishedCopy(await new MemberItems(main).info(signal))) throw new LocationError(url, "unfinished");
  if (typeof takesOver === "object" && !(await backup.isEndOf(volume, takesOver.history, signal)))
    throw takesOver.refusal;
  if (takesOver !== false) await backup.takeOver(volume, signal, takesOver === "restored");
}

/**
 * Waits until the command's first backup has been sent. A mistake in the set-up throws. An outage of the bucket does
 * not: the sender logs it, and tries again.
 */
async function sendFirst(lasting: LastingVolume, signal: AbortSignal): Promise<void> {
  await unlessError(
    lasting.repeat((volume) => flushBackup(volume, "all", signal), signal),
    "ERR_HOLDFAST_BACKUP_UNAVAILABLE",
  );
}

async function sendRest(lasting: LastingVolume, { waitMs }: SendCommand): Promise<void> {
  const limit = signalWithin(waitMs);
  try {
    await lasting.repeat((volume) => flushBackup(volume, "all", limit), limit);
  } catch (cause) {
    if (!limit.aborted) throw cause;
    throw new BackupError(
      "ERR_HOLDFAST_BACKUP_UNAVAILABLE",
      `the last writes were not sent within ${formatDuration(waitMs)}: run the command again without --every`,
      { cause },
    );
  }
}
