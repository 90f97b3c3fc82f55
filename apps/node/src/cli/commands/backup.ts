/* `holdfast backup`. It joins as a member even if another one runs, so that its snapshots end with its process. */
import { devicePath } from "@holdfast/block-device/internal";
import { invariant, OWNER_MODE } from "@holdfast/environment/internal";
import type { BackupInfo, BackupOptions, SkippedDamage } from "@holdfast/member";
import { counted } from "@holdfast/monitoring";
import { FileError, timeText, UsageError } from "@holdfast/text";
import {
  checkBackupTarget,
  countSnapshots,
  isTheVolume,
  LEFT_BEHIND,
  LEFT_BEHIND_NOTE,
  MemberCaller,
  Volume,
  writeWholeFile,
} from "@holdfast/volume-node";
import { withEnding } from "../ending.ts";
import { ExitCode } from "../exit-codes.ts";
import { type Transfer, transferText, withByteProgress } from "../output/byte-progress.ts";
import {
  journalDocument,
  journalLines,
  lostItemLines,
  lostItemsDocument,
  objectText,
} from "../output/loss-text.ts";
import { isStandardOutput, type ObjectOutput, openOutput } from "../output/object-output.ts";
import { print, printWarning } from "../output/output.ts";
import {
  joinVolume,
  openBesideMembers,
  patientCaller,
  type ReachOptions,
  superForCommand,
  useAndLeave,
} from "../reach/reach.ts";
import { isWithoutRoom, readsAloneText } from "../reach/read-alone.ts";
import { lostJournals, openSalvage } from "../reach/salvage.ts";

/** What to back up, and where to. */
export interface BackupCommand extends ReachOptions {
  readonly url: string;
  readonly path: string;
  readonly isForced: boolean;
  readonly isQuiet: boolean;
  readonly skipsDamage: boolean;
}

/** A completed backup. Snapshots are not counted when damage is skipped, because their records may be damaged. */
type Saved = BackupInfo & { readonly leftSnapshotsCount: number | undefined };

/** Writes the backup, and returns the exit code. */
export async function runBackup(command: BackupCommand): Promise<number> {
  const { url, path, isJson } = command;
  if (isStandardOutput(path) && process.stdout.isTTY)
    throw new UsageError("a backup cannot be written to a terminal: name a file, or redirect the output");
  const output = await outputFor(command);
  const skipped: SkippedDamage[] = [];
  const onDamage = command.skipsDamage ? (damage: SkippedDamage) => void skipped.push(damage) : undefined;
  const journals = command.skipsDamage ? await lostJournals(url) : [];
  const [info, transfer] = await withEnding(async (ending) =>
    journals.length === 0
      ? await save({ ...command, onDamage }, output, ending)
      : await saveFrom((await openSalvage(url)).volume, { ...command, onDamage }, output, ending),
  );
  const lines = [
    ...journals.flatMap((loss) => journalLines("skipped", loss)),
    ...skipped.flatMap(skippedLines),
  ];
  const listed = command.skipsDamage && {
    skipped: skipped.map(skippedDocument),
    journals: journals.map(journalDocument),
  };
  const { leftSnapshotsCount: count = 0 } = info;
  const left =
    count === 0
      ? []
      : [
          `${counted(count, "snapshot")} of ${url} ${count === 1 ? "stays" : "stay"} behind: "holdfast replicate --initial all" copies snapshots`,
        ];
  if (isStandardOutput(path)) for (const line of [...lines, ...left]) printWarning(isJson, line);
  else
    await print(isJson, { url, path, ...info, ...transfer, ...listed, leftBehind: LEFT_BEHIND }, [
      ...lines,
      `backed up ${url} to ${path}${lines.length === 0 ? "" : ", without what is listed above"}: ${backupText(info, transfer)}`,
      LEFT_BEHIND_NOTE,
      ...left.map((line) => `note: ${line}`),
    ]);
  return skipped.length + journals.length === 0 ? ExitCode.ok : ExitCode.damaged;
}

function skippedLines(damage: SkippedDamage): readonly string[] {
  return "items" in damage
    ? lostItemLines("skipped", damage.dataset, damage.items)
    : [`skipped   object ${objectText(damage)}`];
}

function skippedDocument(damage: SkippedDamage): object {
  return "items" in damage ? { dataset: damage.dataset, ...lostItemsDocument(damage.items) } : damage;
}

/** `3 datasets and 1 object as of …, 1.5 GiB in 3.0 s, 512 MiB/s`. */
export function backupText(
  { datasetsCount, objectsCount, createdMs }: BackupInfo,
  transfer: Transfer,
): string {
  return `${counted(datasetsCount, "dataset")} and ${counted(objectsCount, "object")} as of ${timeText(createdMs)}, ${transferText(transfer)}`;
}

/** @throws {@link UsageError} if writing one of the two would destroy the other. */
export function checkDistinct({ path, url }: { readonly path: string; readonly url: string }): void {
  if (isTheVolume({ path, url })) throw new UsageError(`${path} cannot be both the backup and the volume`);
}

async function outputFor({ url, path, isForced }: BackupCommand): Promise<ObjectOutput> {
  if (isStandardOutput(path)) return await openOutput(path, url);
  checkDistinct({ path, url });
  if ((await checkBackupTarget({ path, url, isForced }, "add --force")) === "other")
    return await openOutput(path, url);
  return (chunks) =>
    writeWholeFile({ path, mode: OWNER_MODE, replaces: isForced, source: devicePath(url) }, async (write) => {
      for await (const chunk of chunks) await write(chunk);
    });
}

/** A volume without room for a member or a snapshot is backed up from the device alone. */
async function save(
  command: BackupCommand & Pick<BackupOptions, "onDamage">,
  output: ObjectOutput,
  ending: AbortSignal,
): Promise<readonly [Saved, Transfer]> {
  const { url, isJson } = command;
  const found = await superForCommand(url, command);
  const begun = { hasOutput: false };
  const watched: ObjectOutput = (chunks, signal) => {
    begun.hasOutput = true;
    return output(chunks, signal);
  };
  try {
    return await saveFrom(
      await joinVolume(url, found, { ...command, purpose: "any", own: { unsafeMount: true } }, ending),
      command,
      watched,
      ending,
    );
  } catch (error) {
    if (begun.hasOutput || !isWithoutRoom(error)) throw error;
    printWarning(isJson, readsAloneText(error));
    if (command.skipsDamage) return await saveFrom((await openSalvage(url)).volume, command, output, ending);
    return await saveFrom(new Volume(await openBesideMembers(url, found)), command, output, ending);
  }
}

async function saveFrom(
  volume: Volume,
  command: BackupCommand & Pick<BackupOptions, "onDamage">,
  output: ObjectOutput,
  ending: AbortSignal,
): Promise<readonly [Saved, Transfer]> {
  const { path, isJson, onDamage } = command;
  const access = patientCaller(new MemberCaller(volume), command, ending);
  const seen: { info?: BackupInfo; isWhole?: true; snapshotsCount?: number } = {};
  const [, transfer] = await useAndLeave(access, isJson, () =>
    withByteProgress("backup", command, (onProgress) => {
      async function* chunks(signal: AbortSignal): AsyncGenerator<Uint8Array> {
        const onBegin = (info: BackupInfo): void => void (seen.info = info);
        for await (const chunk of volume.backup({ signal, onProgress, onDamage, onBegin })) {
          if (onDamage === undefined) seen.snapshotsCount ??= await countSnapshots(volume, signal);
          yield chunk;
        }
        seen.isWhole = true;
      }
      return access.whileServed(async (signal) => await output(await started(chunks(signal)), signal));
    }),
  );
  if (seen.isWhole !== true)
    throw new FileError(
      "write",
      path === "-" ? "standard output" : path,
      "the reader closed the pipe before the end of the backup",
    );
  invariant(seen.info !== undefined, "a completed backup has reported its start");
  return [{ ...seen.info, leftSnapshotsCount: seen.snapshotsCount }, transfer];
}

/** Fails before any output if the stream cannot begin. */
async function started(chunks: AsyncGenerator<Uint8Array>): Promise<AsyncGenerator<Uint8Array>> {
  const first = await chunks.next();
  return (async function* (): AsyncGenerator<Uint8Array> {
    await using _ = chunks;
    if (first.done !== true) yield first.value;
    yield* chunks;
  })();
}
