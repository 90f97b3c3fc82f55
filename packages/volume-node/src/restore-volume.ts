/* Makes a volume from a backup. It protects existing data as `makeVolume` does. */
import { existsSync } from "node:fs";
import { rmdir, stat, truncate } from "node:fs/promises";
import { basename, dirname, resolve } from "node:path";
import { Readable } from "node:stream";
import { devicePath } from "@holdfast/block-device/internal";
import {
  BLOCK_BYTES,
  checkText,
  hasCode,
  OWNER_MODE,
  signalOf,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import {
  type BackupInfo,
  type Continuation,
  type Member,
  readBackup,
  restoreBackup,
  type RestoreEnd,
} from "@holdfast/member/internal";
import { FileError, formatSize } from "@holdfast/text";
import { FOLDER_LABEL, layoutFor, VOLUME_NAME } from "@holdfast/volume/internal";
import { FIRST_SIZE_BYTES, inSteps } from "./growing/growth-room.ts";
import { capPathOf, readCap } from "./growing/size-cap.ts";
import { makerPorts } from "./maker-ports.ts";
import { makeOptionsOf, type MakeVolumeOptions, makeVolumeBy } from "./make-volume.ts";
import { makeFolder, statOf } from "./files/folders.ts";
import { makerOf } from "./files/unfinished-file.ts";
import { endsAsFolder, volumeInFolder } from "./files/volume-in-folder.ts";

/**
 * The factor by which a restored volume gets more space than its data takes. A restore packs data differently, and the
 * first writes need room too.
 */
const HEADROOM = 1.25;

/** The options of `makeVolume`. The size, label and votes default to those in the backup. */
export type RestoreVolumeOptions = Omit<MakeVolumeOptions, "onProgress">;

/**
 * Makes a volume from the bytes of `volume.backup()`. `url` holds no volume until all of them are verified and stored.
 * Like a backup, the file is accessible only to its owner. A folder, or a path that ends with "/", becomes a database for `open`.
 *
 * @example
 * await restoreVolume(createReadStream("monday.backup"), "./restored.hf");
 * @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_DAMAGED`, and the errors of `makeVolume`.
 *   Files and folders that this call made are gone then.
 */
export async function restoreVolume(
  source: AsyncIterable<Uint8Array>,
  url: string,
  given?: RestoreVolumeOptions,
): Promise<BackupInfo> {
  checkSource(source);
  checkText("url", url);
  const options = makeOptionsOf(given);
  const bytes = guarded(source);
  return await restoreVolumeBy({ read: () => bytes }, url, options);
}

/** What a continuous backup knows of a moment besides its bytes. */
export interface MomentOutline {
  /** The space that was in use in the original. */
  readonly usedBytes: number;
  readonly continuation: Continuation | undefined;
}

/** The bytes of a backup, and how a continuous backup restores them. */
export interface RestoreSource {
  /**
   * Streams the bytes of the backup. A continuous backup also passes the metadata of the restored state to `onOutline`,
   * and can then be read more than once.
   */
  readonly read: (onOutline: (outline: MomentOutline) => void) => AsyncIterable<Uint8Array>;
  /** The state with which the new volume continues its backup. */
  readonly senderState?: string | undefined;
  /** Called when the volume is filled, to add later writes. */
  readonly finish?: ((member: Member) => Promise<RestoreEnd>) | undefined;
  /** True if `url` is the draft of a folder's volume, which no other process uses. It is emptied first. */
  readonly isDraft?: boolean | undefined;
  /** The size limit of a new folder. By default it is the limit that is recorded in the folder. */
  readonly maxSizeBytes?: number | undefined;
}

/** Like {@link restoreVolume}, with checked arguments. */
export async function restoreVolumeBy(
  source: RestoreSource,
  url: string,
  options: RestoreVolumeOptions,
): Promise<BackupInfo> {
  // The size of a new folder is an estimate, which doubles if it was too low.
  for (let factor = HEADROOM; ; factor *= 2) {
    const attempt: Attempt = { factor };
    try {
      return await restoreOnce(source, url, options, attempt);
    } catch (error) {
      if (!hasCode(error, "ERR_HOLDFAST_NO_SPACE", "ERR_HOLDFAST_SPACE_FRAGMENTED")) throw error;
      if (attempt.capBytes !== undefined)
        throw aboveCapError(source.isDraft === true ? dirname(url) : url, attempt.capBytes, error);
      if (attempt.isEstimate !== true) throw error;
    }
  }
}

/** The state of one attempt to restore. It records why the volume was made smaller than the backup asks for. */
interface Attempt {
  readonly factor: number;
  isEstimate?: boolean;
  capBytes?: number;
}

/**
 * The size of a new folder's volume. The volume grows later, so it needs room only for its data. The first attempt
 * stays within the size of the original volume.
 */
function folderBytes(
  { restoreBytes, sizeBytes }: BackupInfo,
  { outline, capBytes }: { readonly outline: MomentOutline | undefined; readonly capBytes: number },
  attempt: Attempt,
): number {
  const mostBytes = attempt.factor === HEADROOM ? sizeBytes : restoreBytes;
  const bytes =
    outline === undefined ? restoreBytes : Math.min(inSteps(attempt.factor * outline.usedBytes), mostBytes);
  attempt.isEstimate = bytes < restoreBytes;
  if (bytes >= capBytes) attempt.capBytes = capBytes;
  return Math.min(bytes, Math.floor(capBytes / BLOCK_BYTES) * BLOCK_BYTES);
}

function aboveCapError(url: string, capBytes: number, cause: unknown): FileError {
  const reason = `the backup does not fit into maxSizeBytes, which is ${formatSize(capBytes)}: raise that, or give "holdfast restore" a larger --size`;
  return new FileError("write", url, new Error(reason, { cause }));
}

async function restoreOnce(
  { read, senderState, finish, isDraft = false, maxSizeBytes }: RestoreSource,
  url: string,
  options: RestoreVolumeOptions,
  attempt: Attempt,
): Promise<BackupInfo> {
  if (isDraft) await truncate(url);
  let outline: MomentOutline | undefined;
  const bytes = read((found) => (outline = found));
  return await readBackup(bytes, options.signal, async (backup) => {
    const continuation = senderState === undefined ? undefined : outline?.continuation;
    const { label = backup.info.label, votes = backup.info.votes } = options;
    const madeFolders = await missingFolders(url);
    const target = await targetOf(url);
    const isNewFolder =
      isDraft || (devicePath(target) === target && basename(target) === VOLUME_NAME && !existsSync(target));
    const wantedBytes = async (): Promise<number> => {
      if (!isNewFolder) return backup.info.restoreBytes;
      const capBytes = maxSizeBytes ?? (await readCap(capPathOf(target)));
      return folderBytes(backup.info, { outline, capBytes }, attempt);
    };
    const sizeBytes = options.sizeBytes ?? (await sizeFor(target, BigInt(await wantedBytes())));
    // A folder's volume keeps the number of term slots of its initial size when it grows. The restored volume gets that
    // number too, because more slots would take the room of the data.
    const terms = isNewFolder &&
      label === FOLDER_LABEL && { termsMax: layoutFor(BigInt(FIRST_SIZE_BYTES)).termsMax };
    await makeVolumeBy(
      target,
      { ...options, label, votes, ...(sizeBytes !== undefined && { sizeBytes }) },
      {
        format: (device, format) =>
          restoreBackup(
            { ...backup, senderState, continuation, finish },
            { ...format, ...terms },
            makerPorts(device),
          ),
        mode: OWNER_MODE,
        isDraft,
      },
    ).catch(async (error: unknown) => {
      // A folder that another process has filled meanwhile cannot be removed, and stays.
      for (const folder of madeFolders) await Promise.allSettled([rmdir(folder)]);
      throw error;
    });
  });
}

/** Reads a backup to its end. @throws {@link BackupError} `ERR_HOLDFAST_BACKUP_DAMAGED` */
export async function verifyBackup(
  source: AsyncIterable<Uint8Array>,
  options?: SignalOptions,
): Promise<BackupInfo> {
  checkSource(source);
  const signal = signalOf(options);
  const bytes = guarded(source);
  return await readBackup(bytes, signal, (backup) => backup.read());
}

function checkSource(source: unknown): void {
  if (!(Symbol.asyncIterator in Object(source))) throw wrongType("source", "a stream of bytes", source);
}

/** Keeps an early "error" event, as for a missing file, from crashing the process. The stream's reader still gets the error. */
function guarded(source: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  return source instanceof Readable ? source.on("error", () => {}) : source;
}

/** The folders that {@link targetOf} will make, the deepest first. */
async function missingFolders(url: string): Promise<readonly string[]> {
  const path = devicePath(url);
  if (path === undefined || !endsAsFolder(path)) return [];
  const folders: string[] = [];
  for (let folder = resolve(path); (await statOf(folder)) === undefined; folder = dirname(folder))
    folders.push(folder);
  return folders;
}

async function targetOf(url: string): Promise<string> {
  const path = devicePath(url);
  if (path !== undefined && endsAsFolder(path)) await makeFolder(resolve(path));
  return volumeInFolder(url) ?? url;
}

/**
 * The size to give the target, or undefined to leave it alone. Devices and larger files keep their size. No file may be created in the
 * place of a disk that is not plugged in.
 */
async function sizeFor(url: string, wantedBytes: bigint): Promise<bigint | undefined> {
  const path = devicePath(url);
  if (path === undefined || /^\/dev\/(?!shm\/)/.test(path)) return undefined;
  // A file left by a killed restore gets the wanted size even if it is larger now, because it is emptied first.
  const isUnfinished = async (): Promise<boolean> => (await makerOf(path)) !== undefined;
  // Ignore errors here: making the volume reports a bad path.
  return await stat(path, { bigint: true }).then(
    async (found) =>
      found.isFile() && (found.size < wantedBytes || (await isUnfinished())) ? wantedBytes : undefined,
    () => wantedBytes,
  );
}
