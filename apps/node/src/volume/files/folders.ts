/* Folders that survive a crash. */
import type { Stats } from "node:fs";
import { mkdir, open, readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { hasCode } from "@holdfast/environment/internal";
import { currentHost } from "@holdfast/host";
import { unlessCode } from "../unless-code.ts";
import { handOver } from "./ownership.ts";
import { VOLUME_NAME } from "./volume-in-folder.ts";

/** Only the files of the database: the folder may get others later. */
const IGNORED = "/.gitignore\n/.holdfast-*\n/volume.hf*\n";

/** Undefined if nothing is there. */
export function statOf(path: string): Promise<Stats | undefined> {
  return unlessCode(stat(path), "ENOENT");
}

/** Makes a folder and those above it, durably. */
export async function makeFolder(path: string): Promise<void> {
  if ((await statOf(path)) !== undefined) return;
  // Level by level: with `recursive`, Node.js reports a read-only file system as ENOENT.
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
  await unlessCode(writeNewFile(join(dirname(volumePath), ".gitignore"), IGNORED), "EEXIST");
}

function isOwn(name: string): boolean {
  return name.startsWith(".holdfast-") || name.startsWith(VOLUME_NAME);
}

/** Writes a short text to a file that does not exist. */
export async function writeNewFile(path: string, text: string, durability?: "durable"): Promise<void> {
  const file = await open(path, "wx");
  try {
    await handOver(path);
    await file.writeFile(text);
    if (durability === "durable") await file.sync();
  } finally {
    await file.close();
  }
}

/** A new name is durable only when its folder is. */
export function syncFolder(path: string | Buffer): Promise<void> {
  return currentHost().files.syncFolder(path);
}
