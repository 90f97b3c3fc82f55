/* A backup of a database into a file. Its snapshot ends with the membership, so after an eviction the whole file is written again. */
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { devicePath } from "@holdfast/block-device/internal";
import {
  checkBoolean,
  checkFunction,
  checkSignal,
  hasCode,
  HoldfastError,
  invariant,
  type OptionChecks,
  optionsOf,
  OWNER_MODE,
  type SignalOptions,
  wrongType,
} from "@holdfast/environment/internal";
import type { BackupInfo } from "@holdfast/member";
import type { ObjectProgress } from "@holdfast/object-store";
import { FileError } from "@holdfast/text";
import {
  checkBackupTarget,
  countSnapshots,
  type VolumePort,
  type WholeFile,
  writeWholeFile,
} from "@holdfast/volume-node";
import type { Scope } from "../handle/scope.ts";

/** Options of `backup`. */
export interface SaveOptions extends SignalOptions {
  /** If true, an existing file is replaced once the new backup is complete. A file that holds a volume is never replaced. */
  readonly force?: boolean | undefined;
  /** If true, replicas are saved even if they are not of one moment. */
  readonly mixed?: boolean | undefined;
  /** Called for each chunk. The total is an estimate, and the count restarts if the backup restarts. */
  readonly onProgress?: ((progress: ObjectProgress) => void) | undefined;
}

/** A backup that is complete and durable. */
export interface SavedBackup {
  /** The absolute path of the file. */
  readonly path: string;
  /** The size of the file. */
  readonly sizeBytes: number;
  /** The point in time that the backup captures, in milliseconds since 1970. */
  readonly createdMs: number;
  readonly datasetsCount: number;
  readonly storesCount: number;
  readonly objectsCount: number;
  /** The number of snapshots in the volume. A backup does not include snapshots. */
  readonly leftSnapshotsCount: number;
}

const SAVE_OPTIONS: OptionChecks<SaveOptions> = {
  force: checkBoolean,
  mixed: checkBoolean,
  onProgress: checkFunction,
  signal: checkSignal,
};

/** Another process disturbs a backup if it stops serving. A reload of all workers does so several times. */
const DISTURBANCES_MAX = 8;

/** See `Database.backup`. */
export async function saveBackup(
  scope: Scope,
  target: string | URL,
  given: SaveOptions | undefined,
): Promise<SavedBackup> {
  const path = pathOf(target);
  const options = optionsOf(given, SAVE_OPTIONS);
  const { shared } = scope;
  shared.needMembership();
  const checkAndSave = async (): Promise<SavedBackup> => {
    await checkTarget({ path, url: shared.found.url, isForced: options.force === true });
    return await saveUndisturbed(scope, path, options);
  };
  return await scope.call(() => shared.line.afterWrites(checkAndSave, options.signal));
}

function pathOf(target: string | URL): string {
  if (typeof target === "string" && target !== "") return resolve(target);
  if (typeof target === "object" && target?.protocol === "file:") return fileURLToPath(target.href);
  throw wrongType("path", "the path or the URL of a file", target);
}

async function checkTarget(target: { path: string; url: string; isForced: boolean }): Promise<void> {
  const kind = await checkBackupTarget(target, "pass force: true").catch((error: unknown) => {
    throw error instanceof HoldfastError ? error : new FileError("write", target.path, error);
  });
  if (kind !== "file")
    throw new FileError("write", target.path, "it is not a regular file: give the name of a new file");
}

async function saveUndisturbed(
  { shared, volume: lasting }: Scope,
  path: string,
  options: SaveOptions,
): Promise<SavedBackup> {
  for (let disturbedCount = 0; ; disturbedCount += 1) {
    try {
      return await shared.change(
        lasting,
        (volume) => save(volume, { path, source: devicePath(shared.found.url) }, options),
        options.signal,
      );
    } catch (error) {
      if (disturbedCount === DISTURBANCES_MAX || !hasCode(error, "ERR_HOLDFAST_BACKUP_DISTURBED"))
        throw error;
    }
  }
}

async function save(
  volume: VolumePort,
  { path, source }: Pick<WholeFile, "path" | "source">,
  { force, ...options }: SaveOptions,
): Promise<SavedBackup> {
  const seen: { info?: BackupInfo; snapshotsCount?: number } = {};
  let sizeBytes = 0;
  await writeWholeFile({ path, mode: OWNER_MODE, replaces: force === true, source }, async (write) => {
    for await (const chunk of volume.backup({ ...options, onBegin: (info) => (seen.info = info) })) {
      seen.snapshotsCount ??= await countSnapshots(volume.member, options.signal);
      await write(chunk);
      sizeBytes += chunk.length;
    }
  });
  invariant(seen.info !== undefined && seen.snapshotsCount !== undefined, "a whole backup has begun");
  const leftSnapshotsCount = seen.snapshotsCount;
  const { createdMs, datasetsCount, storesCount, objectsCount } = seen.info;
  return { path, sizeBytes, createdMs, datasetsCount, storesCount, objectsCount, leftSnapshotsCount };
}
