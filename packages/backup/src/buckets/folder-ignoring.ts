/* Keeps git from staging a backup folder, which has all data of its database. It changes no file of the user, and hides none. */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { unlessError } from "@holdfast/environment/internal";
import { statOf } from "@holdfast/volume-node";
import { type FolderCall, onDisk } from "./folder-calls.ts";
import { writeThroughPart } from "./folder-parts.ts";

const NAME = ".gitignore";

/** The folders that have data. The others have only notes. */
export const DATA_FOLDERS: readonly string[] = ["histories", "objects"];

const OWN = [...DATA_FOLDERS, "branches", "claims", "ended", "signs", "talks", "holdfast-backup.txt"];

const AT_THE_TOP = [NAME, ".*.part", ...OWN].map((name) => `/${name}\n`).join("");

/** Each folder that a backup makes in a data folder has the id of a history in its name. */
const IN_A_DATA_FOLDER = `/${NAME}\n/*${"[0-9a-f]".repeat(12)}*/\n`;

/** Writes a `.gitignore` that covers a data folder. If the address has other files, it may be a project, so that file goes below it. */
export async function ignoreForGit(call: FolderCall, folder: string): Promise<void> {
  const key = await onDisk(call, () => missingKey(call.address, folder));
  const text = Buffer.from(key === NAME ? AT_THE_TOP : IN_A_DATA_FOLDER);
  if (key !== undefined) await writeThroughPart(call, key, Readable.from([text]));
}

async function missingKey(address: string, folder: string): Promise<string | undefined> {
  if ((await readdir(address)).every((name) => OWN.includes(name) || name.endsWith(".part"))) return NAME;
  const text = await unlessError(readFile(join(address, NAME), "utf8"), "ENOENT", "EACCES");
  const key = `${folder}/${NAME}`;
  return text === AT_THE_TOP || (await statOf(join(address, key))) !== undefined ? undefined : key;
}
