/* Files that root creates in a user's folder are given to that user. Otherwise the user's service could not open them. */
import { constants } from "node:fs";
import { open, readdir, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { hasCode } from "@holdfast/environment/internal";

const ROOT = 0;

/**
 * Gives a file or folder that this process has just made to the owner of the folder above it. Only an empty one is given away, and no link
 * is followed, because that user could put something else under its name.
 */
export async function handOver(path: string): Promise<void> {
  const owner = await userWhoOwns(dirname(path));
  if (owner === undefined) return;
  await using made = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  const facts = await made.stat();
  const isEmpty = facts.isDirectory()
    ? (await readdir(path)).length === 0
    : facts.isFile() && facts.size === 0 && facts.nlink === 1;
  if (isEmpty && facts.uid === ROOT) await made.chown(owner.uid, owner.gid).catch(unlessImpossible);
}

/** The owner of a path if this process is root and the owner is not. */
export async function userWhoOwns(
  path: string | Buffer,
): Promise<Readonly<Record<"uid" | "gid", number>> | undefined> {
  if (process.geteuid?.() !== ROOT) return undefined;
  const { uid, gid } = await stat(path);
  return uid === ROOT ? undefined : { uid, gid };
}

/**
 * Ignores the errors of an impossible change of owner or mode. Some file systems have no owners, and root in a container may lack the
 * right to change them.
 */
export function unlessImpossible(error: unknown): void {
  if (!hasCode(error, "EPERM", "EINVAL", "ENOTSUP", "ENOSYS")) throw error;
}
