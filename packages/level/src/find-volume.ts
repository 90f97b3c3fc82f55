/*
 * Finds the volume of a location, and creates one in a folder that has none.
 *
 * A new volume is made under a name of its own, as a draft, and then linked to its final name. link(2) replaces nothing, so of several
 * processes one wins, and no process sees half a volume. That a process waits for another one's draft only saves work.
 */
import { randomUUID } from "node:crypto";
import type { Stats } from "node:fs";
import { link, mkdir, open, readdir, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { makeVolume } from "holdfast";
import { hasCode, LevelLocationError } from "./errors.ts";
import type { HoldfastLevelOptions } from "./options.ts";

const VOLUME_NAME = "volume.hf";
const DRAFT_PREFIX = ".holdfast-draft-";

/** That of a new volume, from the start: a file that was opened once stays open. */
const DRAFT_MODE = 0o660;

/** The smallest volume that takes values of the full length. */
const DEFAULT_SIZE_BYTES = 256 * 1024 * 1024;

/** A draft that was not written for so long is not waited for. */
const DRAFT_SILENCE_MS = 3000;
const POLL_MS = 20;

const VOLUME_URL = /^(?:file:|memory:|[a-z][a-z0-9+]*:\/\/)/;

/** The volume of a location. */
export interface FoundVolume {
  readonly url: string;
  /** True if this call has created it. */
  readonly isNew: boolean;
  /** False if the location names the volume itself. */
  readonly isInFolder: boolean;
}

/** @throws {@link LevelLocationError}, or what the file system says. */
export async function findVolume(location: string, options: HoldfastLevelOptions): Promise<FoundVolume> {
  if (VOLUME_URL.test(location)) return { url: location, isNew: false, isInFolder: false };
  const path = resolve(location);
  if ((await statOf(path))?.isDirectory() === false) return { url: path, isNew: false, isInFolder: false };
  const url = join(path, VOLUME_NAME);
  let isNew = false;
  if ((await statOf(url)) === undefined) {
    if ((await statOf(join(path, "CURRENT"))) !== undefined)
      throw new LevelLocationError(location, "leveldb");
    if (options.createIfMissing === false) throw new LevelLocationError(location, "missing");
    await makeFolder(path);
    isNew = await create(url, options);
  }
  // Each process does this, because the creator may have been killed before.
  for (const draft of await draftsIn(path)) await rm(draft, { force: true });
  await syncFolder(path);
  return { url, isNew, isInFolder: true };
}

/** False if another process was faster. */
async function create(
  file: string,
  { sizeBytes = DEFAULT_SIZE_BYTES, volume }: HoldfastLevelOptions,
): Promise<boolean> {
  const signal = volume?.signal;
  const draft = join(dirname(file), `${DRAFT_PREFIX}${Date.now()}-${randomUUID()}`);
  await writeFile(draft, "", { mode: DRAFT_MODE });
  try {
    while (await isBehindAnother(draft)) await sleep(POLL_MS, undefined, { signal });
    if ((await statOf(file)) !== undefined) return false;
    await makeVolume(draft, { sizeBytes: BigInt(sizeBytes), ...(signal === undefined ? {} : { signal }) });
    await link(draft, file);
    return true;
  } catch (error) {
    // The winner has taken the name, or has removed this draft.
    if ((await statOf(file)) !== undefined) return false;
    throw error;
  } finally {
    await rm(draft, { force: true });
  }
}

async function isBehindAnother(own: string): Promise<boolean> {
  const earlier = (await draftsIn(dirname(own))).filter((draft) => draft < own);
  const all = await Promise.all(earlier.map(statOf));
  return all.some((facts) => facts !== undefined && Math.abs(Date.now() - facts.mtimeMs) < DRAFT_SILENCE_MS);
}

async function draftsIn(folder: string): Promise<readonly string[]> {
  return (await readdir(folder))
    .filter((name) => name.startsWith(DRAFT_PREFIX))
    .map((name) => join(folder, name));
}

async function makeFolder(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true });
  if (first === undefined) return;
  for (let made = path; made.startsWith(first); made = dirname(made)) await syncFolder(dirname(made));
}

/** A new name is durable only when its folder is. */
async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, "r");
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}

async function statOf(path: string): Promise<Stats | undefined> {
  try {
    return await stat(path);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return undefined;
    throw error;
  }
}
