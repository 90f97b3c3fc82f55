/*
 * Creates the volume in a folder, if the folder has none.
 *
 * A new volume is made as a draft with a unique name, and then linked to its final name. link(2) replaces nothing, so one of several
 * processes wins, and no process sees half a volume.
 */
import { dirname, join } from "node:path";
import { hasCode, isOutOfSpace, messageOf } from "@holdfast/environment/internal";
import { link, rename, rm } from "@holdfast/host/internal";
import { formatSize } from "@holdfast/text";
import {
  FIRST_SIZE_BYTES,
  freeSpaceOf,
  handOver,
  ignoreForGit,
  makeFolder,
  makeVolumeBy,
  statOf,
  syncFolder,
} from "@holdfast/volume-node";
import { FOLDER_LABEL, VOLUME_NAME } from "@holdfast/volume/internal";
import type { BackupOption } from "../backup/backup-option.ts";
import { checkOutsideBuildOutput } from "./build-output.ts";
import { createInTurn } from "./creation-turn.ts";
import { LocationError } from "./errors.ts";

/** How a missing volume is created. */
export interface Creation {
  /** If false, a missing volume may be restored, but no empty one is created. Unless it is true, none is made in the output of a build. */
  readonly create: boolean | undefined;
  readonly readOnly?: boolean;
  readonly unsafeMount?: boolean | undefined;
  readonly sizeBytes: number;
  /** The size limit of an in-memory volume, and of a restored one. */
  readonly maxSizeBytes?: number | undefined;
  /** The clock of an in-memory volume. */
  readonly clock?: (() => number) | undefined;
  /** A missing volume is restored from this backup, if the backup has data. */
  readonly backup?: BackupOption | undefined;
  readonly signal: AbortSignal | undefined;
}

/**
 * A volume that is behind its backup is renamed to this, and kept until the restore has succeeded, because it may be the
 * last intact copy.
 */
export const FORMER_NAME: string = `${VOLUME_NAME}.outdated`;

/** Makes sure that the folder has a volume. True if this call has made it. @throws {@link LocationError} */
export async function prepareFolder(path: string, creation: Creation): Promise<boolean> {
  const file = join(path, VOLUME_NAME);
  let isNew = false;
  if ((await statOf(file)) === undefined) {
    if ((await statOf(join(path, "CURRENT"))) !== undefined) throw new LocationError(path, "leveldb");
    const { backup, signal } = creation;
    const hasFormer = (await statOf(join(path, FORMER_NAME))) !== undefined;
    const mayCreate = creation.create !== false || hasFormer;
    if (!mayCreate && (await backup?.exists(signal)) !== true) throw missingError(path, backup);
    if (creation.create !== true && !hasFormer) checkOutsideBuildOutput(path);
    await makeFolder(path);
    isNew = await createInTurn(file, {
      restores: backup !== undefined,
      create: (draft) => create(draft, file, creation),
      signal,
    }).catch((error: unknown) => {
      const lacksRoom = isOutOfSpace(error) || hasCode(error, "ERR_HOLDFAST_LOCATION");
      if (!hasFormer || !lacksRoom) throw error;
      const advice = `${messageOf(error)}. The file ${join(path, FORMER_NAME)} is the former state of this database, and the backup has all its writes: delete it to make room`;
      throw new LocationError(path, "unusable", new Error(advice, { cause: error }));
    });
    if (isNew) await rm(join(path, FORMER_NAME), { force: true });
    if (isNew) backup?.reportRestore();
  }
  // Every process syncs the folder, because the creator may have been killed before doing so.
  if (creation.readOnly !== true) await syncFolder(path);
  return isNew;
}

/** Creates the volume file. Returns false if another process created it first. */
async function create(draft: string, file: string, creation: Creation): Promise<boolean> {
  const { sizeBytes, maxSizeBytes = Infinity, backup, signal } = creation;
  await handOver(draft);
  await checkRoom(dirname(file), sizeBytes);
  if ((await backup?.restoreInto(draft, signal, maxSizeBytes)) !== true) {
    const former = join(dirname(file), FORMER_NAME);
    if ((await statOf(former)) !== undefined) return await putBack(former, file);
    if (creation.create === false) throw missingError(dirname(file), backup);
    await makeVolumeBy(
      draft,
      { sizeBytes, label: FOLDER_LABEL, ...(signal === undefined ? {} : { signal }) },
      { isDraft: true },
    );
  }
  await ignoreForGit(file);
  return await isNamed(draft, file);
}

/** Renames the outdated volume back, because there is no backup to replace it. Resolves with false: the database is not new. */
async function putBack(former: string, file: string): Promise<false> {
  await isNamed(former, file);
  await rm(former, { force: true });
  return false;
}

function missingError(path: string, backup: BackupOption | undefined): LocationError {
  return new LocationError(
    path,
    "missing",
    backup && new Error(`${backup.bucket.address} holds no backup to restore: check the address`),
  );
}

/**
 * Gives a volume file that has a temporary name (the draft) its final name, by a hard link. Without hard links, as on
 * exFAT, it uses rename, and returns false if the name is taken. A racing rename overwrites no acknowledged write,
 * because a process removes all drafts before it joins.
 */
async function isNamed(draft: string, file: string): Promise<boolean> {
  try {
    await link(draft, file);
  } catch (error) {
    if (!hasCode(error, "EPERM", "ENOTSUP", "ENOSYS", "EISDIR", "EACCES")) throw error;
    if ((await statOf(file)) !== undefined) return false;
    await rename(draft, file);
  }
  return true;
}

/** Checks the free disk space in advance, because the error of `makeVolume` would name the draft and advise a smaller size. */
async function checkRoom(folder: string, sizeBytes: number): Promise<void> {
  const { freeBytes, hasSize } = await freeSpaceOf(folder);
  // Only a volume of the default size is checked against the free space. A file system that reports no size (0 blocks)
  // is not checked.
  if (sizeBytes !== FIRST_SIZE_BYTES || !hasSize || freeBytes >= sizeBytes) return;
  const lack = `a new database needs ${formatSize(sizeBytes)}, and the file system has ${formatSize(freeBytes)} free`;
  throw new LocationError(folder, "unusable", new Error(lack));
}
