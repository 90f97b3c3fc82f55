/* Finds the processes that have a file open for writing, in /proc. */
import { type BigIntStats, constants } from "node:fs";
import { lstat, readdir, readlink, stat } from "node:fs/promises";
import { hasCode, unlessError } from "@holdfast/environment/internal";

/** The processes that may write to a file. */
export interface FileWriters {
  readonly pids: readonly number[];
  /** Processes whose open files this one may not look at. */
  readonly hiddenPids: readonly number[];
}

/** Looks at every process that /proc shows, this one too. */
export async function findWriters(isFile: (facts: BigIntStats) => boolean): Promise<FileWriters> {
  const pids: number[] = [];
  const hiddenPids: number[] = [];
  for (const pid of (await readdir("/proc")).filter((name) => /^\d+$/.test(name)).map(Number)) {
    try {
      if (await isWriter(pid, isFile)) pids.push(pid);
    } catch (error) {
      if (!hasCode(error, "EACCES", "EPERM")) throw error;
      hiddenPids.push(pid);
    }
  }
  return { pids, hiddenPids };
}

/** Threads share their files, and an ended one shows none. A killed process may have only one thread left, which waits in a write. */
async function isWriter(pid: number, isFile: (facts: BigIntStats) => boolean): Promise<boolean> {
  for (const thread of await list(`/proc/${pid}/task`)) {
    const folder = `/proc/${pid}/task/${thread}/fd`;
    const descriptors = await list(folder);
    for (const descriptor of descriptors) if (await writesTo(`${folder}/${descriptor}`, isFile)) return true;
    if (descriptors.length > 0 && (await list(folder)).length > 0) return false;
  }
  return false;
}

async function writesTo(link: string, isFile: (facts: BigIntStats) => boolean): Promise<boolean> {
  if ((await unlessGone(readlink(link)))?.startsWith("/") !== true) return false;
  // The permissions of the link show how the file was opened.
  if ((((await unlessGone(lstat(link)))?.mode ?? 0) & constants.S_IWUSR) === 0) return false;
  // Files of a broken mount, or of another user's FUSE program, cannot be examined. No disk is opened through those.
  const facts = await unlessError(
    stat(link, { bigint: true }),
    "ENOENT",
    "ESRCH",
    "ESTALE",
    "ENOTCONN",
    "EACCES",
  );
  return facts !== undefined && isFile(facts);
}

async function list(folder: string): Promise<readonly string[]> {
  return (await unlessGone(readdir(folder))) ?? [];
}

function unlessGone<T>(looking: Promise<T>): Promise<T | undefined> {
  return unlessError(looking, "ENOENT", "ESRCH");
}
