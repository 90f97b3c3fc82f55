/* Creates folders and small files so that they survive a crash. */
import type { Stats } from "node:fs";
import { mkdir, open, readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { hasCode, unlessError, utf8 } from "@holdfast/environment/internal";
import { currentHost, rename, rm, syncFile } from "@holdfast/host/internal";
import { VOLUME_NAME } from "@holdfast/volume/internal";
import { newDraftPath } from "./drafts.ts";
import { handOver } from "./ownership.ts";

/** Git ignores only the database's own files, because the folder may get others later. */
const IGNORED = "/.gitignore\n/.holdfast-*\n/volume.hf*\n";

/** The most attempts of {@link writeWholeText}. Each process that opens the folder meanwhile may remove its draft. */
const ATTEMPTS_MAX = 100;

/** Like `stat`, but undefined if the path does not exist. */
export function statOf(path: string): Promise<Stats | undefined> {
  return unlessError(stat(path), "ENOENT");
}

/** Makes a folder and those above it, durably. */
export async function makeFolder(path: string): Promise<void> {
  if ((await statOf(path)) !== undefined) return;
  // The folders are made level by level, because with `recursive`, Node.js reports a read-only file system as ENOENT.
  await makeFolder(dirname(path));
  await mkdir(path).then(
    () => handOver(path),
    (error: unknown) => {
      if (!hasCode(error, "EEXIST")) throw error;
    },
  );
  await syncFolder(dirname(path));
}

/** Gives the folder of a new database a `.gitignore`, because the volume holds all data and its own key. A folder with other files gets none. */
export async function ignoreForGit(volumePath: string): Promise<void> {
  if (basename(volumePath) !== VOLUME_NAME || !(await readdir(dirname(volumePath))).every(isOwn)) return;
  await writeWholeText(join(dirname(volumePath), ".gitignore"), IGNORED);
}

function isOwn(name: string): boolean {
  return name.startsWith(".holdfast-") || name.startsWith(VOLUME_NAME);
}

/** Writes or replaces a short text beside a volume. A kill leaves at most a draft, which the next process removes. */
export async function writeWholeText(path: string, text: string, durability?: "durable"): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const draft = newDraftPath(dirname(path));
    const file = await open(draft, "wx");
    try {
      await handOver(draft);
      await file.writeFile(utf8.encode(text));
      if (durability === "durable") await syncFile(file);
      await file.close();
      return await rename(draft, path);
    } catch (error) {
      if (!hasCode(error, "ENOENT") || attempt === ATTEMPTS_MAX) throw error;
    } finally {
      await file.close();
      await rm(draft, { force: true });
    }
  }
}

/** Syncs a folder. A new file name is durable only after that. */
export function syncFolder(path: string | Buffer): Promise<void> {
  return currentHost().files.syncFolder(path);
}
