/*
 * Creates the volume in a folder, if the folder has none.
 *
 * A new volume is made as a draft with a unique name, and then linked to its final name. link(2) replaces nothing, so one of several
 * processes wins, and no process sees half a volume. Waiting for another process's draft is only an optimisation.
 */
import { statfs, utimes, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { hasCode, sleep, VOLUME_MODE } from "@holdfast/environment/internal";
import { clearInterval, setInterval } from "@holdfast/environment/real-time";
import { link, rename, rm } from "@holdfast/host/internal";
import { nodeClock } from "@holdfast/platform-node";
import { formatSize } from "@holdfast/text";
import {
  draftsIn,
  FIRST_SIZE_BYTES,
  handOver,
  ignoreForGit,
  makeFolder,
  makeVolumeBy,
  newDraftPath,
  statOf,
  syncFolder,
  VOLUME_NAME,
} from "@holdfast/volume-node/light";
import { FOLDER_LABEL } from "@holdfast/volume/internal";
import type { BackupOption } from "./backup-option.ts";
import { warnOfBuildOutput } from "./build-output.ts";
import { LocationError } from "./errors.ts";

/** Another process's draft counts as abandoned when it has not been modified for this long. */
const DRAFT_SILENCE_MS = 3000;

/** Bounds of the growing pause between polls. Many processes that poll often would take the processor from the one that writes. */
const POLL_MS_MIN = 20;
const POLL_MS_MAX = 500;

/** How a missing volume is made. */
export interface Creation {
  /** If false, a missing volume is not created. */
  readonly create: boolean;
  readonly readOnly?: boolean;
  readonly sizeBytes: number;
  /** The size limit of an in-memory volume. */
  readonly maxSizeBytes?: number | undefined;
  /** The clock of an in-memory volume. */
  readonly clock?: (() => number) | undefined;
  /** A missing volume is restored from this backup, if the backup has data. */
  readonly backup?: BackupOption | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Makes sure that the folder has a volume. True if this call has made it. @throws {@link LocationError} */
export async function prepareFolder(path: string, creation: Creation): Promise<boolean> {
  const file = join(path, VOLUME_NAME);
  let isNew = false;
  if ((await statOf(file)) === undefined) {
    if ((await statOf(join(path, "CURRENT"))) !== undefined) throw new LocationError(path, "leveldb");
    if (!creation.create) throw new LocationError(path, "missing");
    await makeFolder(path);
    isNew = await create(file, creation);
    if (isNew) warnOfBuildOutput(path);
    if (isNew) creation.backup?.reportRestore();
  }
  // Every process syncs the folder, because the creator may have been killed before doing so.
  if (creation.readOnly !== true) await syncFolder(path);
  return isNew;
}

/** Creates the volume file. Returns false if another process created it first. */
async function create(file: string, { sizeBytes, backup, signal }: Creation): Promise<boolean> {
  const draft = newDraftPath(dirname(file));
  // Sets the final mode at once: a later change does not affect descriptors that are already open.
  await writeFile(draft, "", { mode: VOLUME_MODE });
  // Touches the draft so that it does not look abandoned while a restore waits for its bucket. If that fails, another
  // process merely starts a draft too.
  const touching = backup && setInterval(() => void Promise.allSettled([touch(draft)]), DRAFT_SILENCE_MS / 6);
  try {
    await handOver(draft);
    for (let ms = POLL_MS_MIN; await isBehindAnother(draft); ms = Math.min(POLL_MS_MAX, 1.5 * ms))
      await sleep(nodeClock, ms, signal);
    if ((await statOf(file)) !== undefined) return false;
    await checkRoom(dirname(file), sizeBytes);
    if ((await backup?.restoreInto(draft, signal)) !== true)
      await makeVolumeBy(
        draft,
        { sizeBytes, label: FOLDER_LABEL, ...(signal === undefined ? {} : { signal }) },
        { isDraft: true },
      );
    await ignoreForGit(file);
    return await isNamed(draft, file);
  } catch (error) {
    // The winner has taken the name, or has removed this draft.
    if ((await statOf(file)) !== undefined) return false;
    throw error;
  } finally {
    clearInterval(touching);
    await rm(draft, { force: true });
  }
}

/**
 * Gives the draft its final name. Without hard links, as on exFAT, it uses rename. That overwrites no acknowledged
 * write, because a process removes all drafts before it joins.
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
  const { bavail, bsize, blocks } = await statfs(folder);
  // Some file systems report no size.
  if (sizeBytes !== FIRST_SIZE_BYTES || blocks === 0 || bavail * bsize >= sizeBytes) return;
  const lack = `a new database needs ${formatSize(sizeBytes)}, and the file system has ${formatSize(bavail * bsize)} free`;
  throw new LocationError(folder, "unusable", new Error(lack));
}

async function isBehindAnother(own: string): Promise<boolean> {
  const earlier = (await draftsIn(dirname(own))).filter((draft) => draft < own);
  const all = await Promise.all(earlier.map(statOf));
  const nowMs = nodeClock.wallMs();
  return all.some((facts) => facts !== undefined && Math.abs(nowMs - facts.mtimeMs) < DRAFT_SILENCE_MS);
}

function touch(path: string): Promise<void> {
  const seconds = nodeClock.wallMs() / 1000;
  return utimes(path, seconds, seconds);
}
