import type { Stats } from "node:fs";
import { realpath, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { currentHost } from "@holdfast/host";

/** The users who can join a volume. Permission to read it is enough, since it holds the key of its sessions. */
export type Audience = "this-user" | "this-host" | "anybody";

const READ_OR_WRITE = 0o6;
const WRITE = 0o2;
const ENTER = 0o1;

/** Judges by the permissions of a volume's file and folders. Disks and exports may be attached anywhere. */
export async function audienceOf(url: string): Promise<Audience> {
  if (url.startsWith("memory:")) return "this-user";
  // Node.js cannot read access lists.
  if (!currentHost().files.hasModes) return "anybody";
  const given = devicePath(url);
  // A file that has been moved away cannot be judged.
  const path = given === undefined ? undefined : await realpath(given).catch(() => undefined);
  if (path === undefined) return "anybody";
  const file = await stat(path);
  if (!file.isFile()) return "anybody";
  if (forbidsOthers(file, READ_OR_WRITE)) return "this-user";
  for (let below = path; below !== dirname(below); below = dirname(below))
    if (isOwn(file) && forbidsOthers(await stat(dirname(below)), ENTER)) return "this-user";
  return forbidsOthers(file, WRITE) ? "this-host" : "anybody";
}

function isOwn({ uid }: Stats): boolean {
  return uid === 0 || uid === process.geteuid?.();
}

function forbidsOthers(stats: Stats, permissions: number): boolean {
  // Many systems give each user a group of the same number, with no other member.
  const isOwnGroup = stats.gid === stats.uid && stats.uid !== 0;
  return isOwn(stats) && (stats.mode & (isOwnGroup ? permissions : permissions * 0o11)) === 0;
}
