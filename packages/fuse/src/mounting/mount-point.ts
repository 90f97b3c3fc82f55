/*
 * The directory of a mount. A mount that is there already may be dead or hang, so only a child process with a time limit looks into it.
 */
import { readFileSync } from "node:fs";
import { opendir, realpath } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { type Logger, suggestedCommand } from "@holdfast/environment";
import { type Errno, errnoOf } from "../errno.ts";
import { MountError } from "../mount-error.ts";
import type { Mounter } from "./mounter.ts";
import { tryProgram } from "./system-programs.ts";

/** A line of the mount table. */
export interface MountEntry {
  /** "major:minor"; no two living FUSE connections have the same. */
  readonly device: string;
  readonly type: string;
}

/** What preparing needs. */
export interface MountPointOptions {
  readonly name: string;
  readonly mounter: Mounter;
  readonly log: Logger;
}

const REASONS: Partial<Record<Errno, string>> = {
  ENOENT: "it does not exist; create it with mkdir",
  ENOTDIR: "it is not a directory",
  EACCES: "this user may not read it",
};

/** The topmost mount at a real path. */
export function mountAt(directory: string): MountEntry | undefined {
  const escaped = directory.replaceAll(
    /[ \t\n\\]/g,
    (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, "0")}`,
  );
  const lines = readFileSync("/proc/self/mountinfo", "utf8").split("\n");
  const fields = lines.map((line) => line.split(" ")).findLast((line) => line[4] === escaped);
  return fields && { device: fields[2] ?? "", type: fields[fields.indexOf("-") + 1] ?? "" };
}

/**
 * Gives the real path of an empty directory. A dead mount of the same name is removed from it.
 *
 * @throws {@link MountError} `ERR_HOLDFAST_MOUNT_POINT`
 */
export async function prepareMountPoint(path: string, options: MountPointOptions): Promise<string> {
  const refuse = (reason: string, details?: ErrorOptions): never => {
    throw new MountError("ERR_HOLDFAST_MOUNT_POINT", `cannot mount at ${path}: ${reason}`, details);
  };
  const explain = (cause: unknown): never => refuse(REASONS[errnoOf(cause)] ?? String(cause), { cause });
  const directory = await realDirectory(resolve(path)).catch(explain);
  const obstacle = await removeDeadMount(directory, options);
  if (obstacle !== undefined) refuse(obstacle);
  // A file system that needs one of the hidden files would wait for itself.
  if (!(await isEmpty(directory).catch(explain)))
    refuse("it is not empty, and the mount would hide its files");
  return directory;
}

async function realDirectory(path: string): Promise<string> {
  const inRealParent = join(await realpath(dirname(path)), basename(path));
  return mountAt(inRealParent) === undefined ? realpath(inRealParent) : inRealParent;
}

/** Resolves with why a FUSE mount stays in the way, or undefined. */
async function removeDeadMount(
  directory: string,
  { name, mounter, log }: MountPointOptions,
): Promise<string | undefined> {
  const type = mountAt(directory)?.type;
  if (type === undefined || !type.startsWith("fuse")) return undefined;
  const detach = mounter.detach(directory);
  if (type !== `fuse.${name}` || !(await isDead(directory)))
    return `${type} is mounted there; end its process, or run: ${suggestedCommand(detach)}`;
  const failure = await tryProgram(detach);
  if (failure === undefined)
    log.warn({ event: "mount.stale-removed", directory }, "removed a mount whose process had died");
  return failure;
}

/** The kernel never answers statfs(2) from a cache. */
async function isDead(directory: string): Promise<boolean> {
  return /not connected|connection abort/i.test((await tryProgram(["stat", "-f", directory])) ?? "");
}

async function isEmpty(directory: string): Promise<boolean> {
  const folder = await opendir(directory);
  return (await folder.read().finally(() => folder.close())) === null;
}
