/* `holdfast restore`. */
import { statSync } from "node:fs";
import { extname, resolve } from "node:path";
import { devicePath, openBlockDevice } from "@holdfast/block-device/internal";
import {
  DeviceError,
  hasCode,
  modeText,
  pathOperand,
  suggestedCommand,
  unlessError,
} from "@holdfast/environment/internal";
import { type BackupInfo, NoRestError } from "@holdfast/member";
import { locationOf } from "@holdfast/monitoring";
import { FileError, UsageError } from "@holdfast/text";
import { ENCODING_PROPERTY, VALUES_PROPERTY } from "@holdfast/values";
import {
  DEFAULT_LISTEN_ADDRESS,
  factsOfPath,
  findUnseenUser,
  LEFT_BEHIND,
  LEFT_BEHIND_NOTE,
  openVolume,
  restoreVolumeBy,
  type RestoreVolumeOptions,
  superOf,
  verifyBackup,
  type Volume,
} from "@holdfast/volume-node";
import { FOLDER_LABEL, FORMAT_VERSION, VolumeError } from "@holdfast/volume/internal";
import { type ProgressStyle, type Transfer, withByteProgress } from "../output/byte-progress.ts";
import { interruptible, withEnding } from "../ending.ts";
import { type BackupBytes, type BackupSource, openBackupInput } from "../input/backup-input.ts";
import { print, printWarning } from "../output/output.ts";
import { joinVolume, type ReachOptions, useAndLeave } from "../reach/reach.ts";
import { withDevice } from "../reach/with-device.ts";
import { backupText, checkDistinct } from "./backup.ts";

/** The time limit of the wait for a server. It equals the default of the other commands. */
const WAIT_MS = 15_000;

/** Reads a backup to its end. */
export async function runVerify(source: BackupSource): Promise<void> {
  const { path, isJson } = source;
  const input = await openBackupInput(source);
  const [info, transfer] = await interruptible((signal) =>
    input.read(signal, (backup) => verify(backup, source, signal)),
  );
  await print(isJson, { path, ...info, ...transfer, leftBehind: LEFT_BEHIND, isDryRun: true }, [
    `the ${source.moment === undefined ? "backup" : "moment"} is whole: ${backupText(info, transfer)}`,
    LEFT_BEHIND_NOTE,
  ]);
}

/** Makes the volume. With `takesOver`, it then becomes the owner of the backup's address. */
export async function runRestore(
  source: BackupSource,
  url: string,
  { takesOver, ...given }: RestoreVolumeOptions & { readonly takesOver: boolean },
): Promise<void> {
  const { path, isJson } = source;
  const code = takesOver ? await import("./take-over.ts") : undefined;
  const takeOver = await code?.prepareTakeOver(source, url, reachOf(isJson));
  const moment = source.moment && { ...source.moment, claims: takesOver };
  // One handler for SIGINT and SIGTERM spans the restore and the take-over, so that a signal between the two is
  // reported too.
  const restored = await withEnding(async (ending) => {
    const result = await restore({ ...source, moment }, url, given);
    await takeOver?.(ending);
    return result;
  }).catch(async (refusal: unknown) => {
    if (
      code === undefined ||
      !(refusal instanceof VolumeError && refusal.code === "ERR_HOLDFAST_VOLUME_EXISTS")
    )
      throw refusal;
    await code.takeOverInPlace(source, url, { ...reachOf(isJson), refusal });
  });
  if (restored === undefined) return;
  const [info, transfer] = restored;
  const document = { url, path, ...info, ...transfer, leftBehind: LEFT_BEHIND };
  await print(isJson, { ...document, ...(takesOver && { isTakenOver: true }) }, [
    `restored ${url}: ${backupText(info, transfer)}`,
    LEFT_BEHIND_NOTE,
    ...(takesOver ? [`later restores from ${path} give this database; the other histories stay`] : []),
  ]);
}

async function restore(
  source: BackupSource,
  url: string,
  given: RestoreVolumeOptions,
): Promise<readonly [BackupInfo, Transfer]> {
  const { path, isJson } = source;
  const input = await openBackupInput(source);
  if (source.moment === undefined) checkDistinct({ path, url });
  else if (resolve(path) === resolve(locationOf(url)))
    throw new UsageError(`${path} cannot be both the backup and the database`);
  if (given.force === true && !input.isRepeatable)
    throw new UsageError(
      `a pipe cannot be verified before --force destroys ${url}: save the backup to a file, or empty the volume with "holdfast mkfs --force"`,
    );
  const formerMode = modeAt(url);
  const [info, transfer] = await interruptible(async (signal) => {
    const empty = given.force === true ? undefined : await emptyVolumeAt(url, source, signal);
    return await input.read(signal, async (backup) => {
      if (given.force === true) {
        const [, , bytes] = await verify(backup, source, signal);
        // A volume needs more space than its backup. This check keeps a restore that must fail from destroying the existing data.
        if (bytes > (given.sizeBytes ?? (await deviceBytesAt(url)))) throw tooSmall(url);
      }
      const options = { ...empty, ...given, ...(empty && { force: true }), signal };
      return await withByteProgress("restore", source, (report) =>
        restoreVolumeBy(
          { read: (onOutline) => backup.chunks(report, onOutline), senderState: backup.senderState },
          url,
          options,
        ),
      );
    });
  }).catch((error: unknown) => {
    throw hasCode(error, "ERR_HOLDFAST_NO_SPACE") ? tooSmall(url) : error;
  });
  // The former file was writable by its group or by others, so processes of other users may have relied on that access.
  if (formerMode !== undefined && (formerMode & 0o022) !== 0 && modeAt(url) !== formerMode) {
    const command = suggestedCommand(["chmod", modeText(formerMode), pathOperand(devicePath(url) ?? url)]);
    printWarning(
      isJson,
      `${url} is accessible only to its owner, like a backup; to share it again, run \`${command}\``,
    );
  }
  if (formerMode === undefined && !isJson) warnIfMeantAsFolder(url, info.label === FOLDER_LABEL);
  return [info, transfer];
}

/** Only the volume of a folder grows. `open` also accepts another file, so the user would notice its fixed size only when it is full. */
function warnIfMeantAsFolder(url: string, isOfFolder: boolean): void {
  const path = devicePath(url);
  if (path === undefined || extname(path) !== "" || factsOfPath(path)?.isFile() !== true) return;
  printWarning(
    false,
    isOfFolder
      ? `${url} is a single file, which works and grows; to get a folder, end its name with "/"`
      : `${url} is a file, and keeps its size; for a database that grows, end its name with "/"`,
  );
}

function reachOf(isJson: boolean): ReachOptions {
  return { waitMs: WAIT_MS, listen: DEFAULT_LISTEN_ADDRESS, isJson };
}

function modeAt(url: string): number | undefined {
  const path = devicePath(url);
  return path === undefined ? undefined : factsOfPath(path)?.mode;
}

function tooSmall(url: string): FileError {
  return new FileError(
    "write",
    url,
    "it is too small for this backup: give a larger --size, or a larger device",
  );
}

/** The size of the device to restore to. Infinity for a file, which a restore makes as large as it needs. */
async function deviceBytesAt(url: string): Promise<bigint | number> {
  const path = devicePath(url);
  if (path !== undefined && factsOfPath(path)?.isBlockDevice() !== true) return Infinity;
  const device = await openBlockDevice(url, { readOnly: true });
  await device.close();
  return device.sizeBytes;
}

async function verify(
  backup: BackupBytes,
  style: ProgressStyle,
  signal: AbortSignal,
): Promise<readonly [info: BackupInfo, transfer: Transfer, unpackedBytes: number]> {
  let unpackedBytes = 0;
  async function* measured(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      unpackedBytes += chunk.length;
      yield chunk;
    }
  }
  const verified = await withByteProgress("verify", style, (report) =>
    verifyBackup(measured(backup.chunks(report)), { signal }),
  );
  return [...verified, unpackedBytes];
}

/** The settings of a volume that was made for this restore. Undefined if there is no volume. @throws {@link VolumeError} if it has data. */
async function emptyVolumeAt(
  url: string,
  { isJson }: ProgressStyle,
  signal: AbortSignal,
): Promise<RestoreVolumeOptions | undefined> {
  // The target may have no readable volume. If it holds anything else, the formatting that follows refuses it.
  const found = await unlessError(superOf(url), VolumeError, DeviceError);
  if (found === undefined) return undefined;
  // A volume in the format of an earlier release is read without joining it. Joining would upgrade the format, although
  // the restore may then refuse to use the volume.
  const volume =
    found.superBlock.formatVersion === FORMAT_VERSION
      ? await joinVolume(url, found, { ...reachOf(isJson), purpose: "any" }, signal)
      : await readUnlessServed(url, signal);
  const seenUse =
    volume === undefined ? "has members" : await useAndLeave(volume, isJson, () => useOf(volume, signal));
  const use = seenUse ?? (await unseenUseOf(url));
  if (use !== undefined)
    throw new VolumeError(
      "ERR_HOLDFAST_VOLUME_EXISTS",
      `${url} ${use}: restore to a new file, or stop its members and add --force to destroy it`,
      url,
    );
  const { label, votes } = found.superBlock;
  const file = statSync(devicePath(url) ?? "", { bigint: true, throwIfNoEntry: false });
  return { votes, ...(label !== "" && { label }), ...(file?.isFile() === true && { sizeBytes: file.size }) };
}

/**
 * Describes a user of the volume that this host cannot see, if there is one. It may only be paused, and would then write
 * into the restored volume.
 */
async function unseenUseOf(url: string): Promise<string | undefined> {
  const user = await withDevice(url, { readOnly: true }, (device) => findUnseenUser(device));
  return user === undefined ? undefined : `was not closed by ${user}, which may only be paused`;
}

async function readUnlessServed(url: string, signal: AbortSignal): Promise<Volume | undefined> {
  return await unlessError(openVolume(url, { readOnly: true, signal }), NoRestError);
}

async function useOf(volume: Volume, signal: AbortSignal): Promise<string | undefined> {
  const main = await volume.dataset(undefined, { signal });
  for await (const _ of main.scan({ limit: 1, signal })) return "has items";
  if ((await volume.datasets({ signal })).length > 1) return "has datasets";
  if ((await volume.objectStores({ signal })).length > 0) return "has object stores";
  if ((await main.snapshots({ signal })).length > 0) return "has snapshots";
  const { nextId, user } = await main.info({ signal });
  if (nextId > 1n || Object.keys(user).some((name) => name !== ENCODING_PROPERTY && name !== VALUES_PROPERTY))
    return "has given ids or has properties";
  const { members } = await volume.status({ signal });
  return members.some(({ rid }) => rid !== volume.rid) ? "has members" : undefined;
}
