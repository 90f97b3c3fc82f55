/*
 * Commands find the members of this host through sockets, in directories that only their common user can enter.
 *
 * A member and a command may have different environments: a service has no XDG_RUNTIME_DIR and often a /tmp of its own, and `su` and
 * `sudo` keep the value of another user. So a member listens in the first directory of its own that it can use, and in one
 * beside its volume too, and a command looks in all of them.
 *
 * A socket is named after the file or disk that its member has open, not after the volume, whose number a copy has too.
 *
 * Windows has named pipes instead, which are in no directory. An empty file in the user's temporary folder stands for each of them. Only
 * the user can write to such a pipe, and both ends prove that they know the volume's key.
 */
import type { Stats } from "node:fs";
import { lstat, mkdir, readdir, realpath, rmdir, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { devicePath } from "@holdfast/block-device/internal";
import { hasCode, hexId, HoldfastError, messageOf, unlessError } from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import { isListening, nodeRandom, parseAddress } from "@holdfast/platform-node/internal";
import { currentHost, unlink } from "@holdfast/host/internal";
import {
  directoryBeside,
  hiddenName,
  isPrivate,
  ownDirectories,
  prefixOf,
  searchedDirectories,
  userId,
} from "./socket-places.ts";

/** No directory for sockets can be used. */
export class SocketDirectoryError extends HoldfastError<
  "ERR_HOLDFAST_SOCKET_DIRECTORY",
  { readonly directory: string }
> {
  static override readonly name: string = "SocketDirectoryError";

  constructor(directory: string, reason: string, options?: ErrorOptions) {
    super(
      "ERR_HOLDFAST_SOCKET_DIRECTORY",
      "io",
      `the directory for members' sockets, ${directory}, cannot be used: ${reason}; set ${currentHost().isPosix ? "XDG_RUNTIME_DIR" : "TEMP"} to another`,
      { directory },
      options,
    );
  }
}

const LEFT_OVER_AGE_MS = 1000;

/** A named pipe's address is this prefix followed by the name of its marker file. */
const PIPE_PREFIX = "local:holdfast-";

/** A volume as this host sees it. */
export interface LocalVolume {
  readonly url: string;
  /** The file or disk itself: `OpenedBlockDevice.identity`. */
  readonly device: string;
}

/**
 * Addresses for a new member's socket, the best one first; makes their directories.
 *
 * @throws {@link SocketDirectoryError} `ERR_HOLDFAST_SOCKET_DIRECTORY` when there is none that this user alone can enter.
 */
export async function newSocketAddresses(volume: LocalVolume): Promise<readonly string[]> {
  const name = `${prefixOf(volume.device)}${hexId(nodeRandom.u64())}.sock`;
  const own = await usableDirectory();
  const file = currentHost().isPosix ? await fileOf(volume) : undefined;
  const beside = file === undefined ? undefined : directoryBeside(file);
  const usable = own instanceof SocketDirectoryError ? [] : [own];
  if (beside !== undefined && (await make(beside)) === undefined) usable.push(beside);
  if (usable.length === 0 && own instanceof SocketDirectoryError) throw own;
  for (const directory of usable) await removeLeftOvers(directory);
  return usable.map((directory) => addressOf(join(directory, name)));
}

/**
 * Lists the addresses at which members of a volume may listen. Some may be left over from killed members. Addresses with the same file
 * name belong to one member.
 */
export async function socketAddresses(volume: LocalVolume): Promise<readonly string[]> {
  const directories = currentHost().isPosix ? searchedDirectories(await fileOf(volume)) : [pipeDirectory()];
  const found: string[] = [];
  for (const directory of directories) {
    const names = await namesIn(directory);
    const ours = names.filter((name) => name.startsWith(prefixOf(volume.device)) && name.endsWith(".sock"));
    for (const name of ours) found.push(addressOf(join(directory, name)));
  }
  return found;
}

/** Lets commands find an address at which this process has begun to listen. @throws {@link SocketDirectoryError} */
export async function publishSocket(address: string): Promise<void> {
  if (!address.startsWith(PIPE_PREFIX)) return;
  await writeFile(pathOf(address), "").catch((cause: unknown) => {
    throw new SocketDirectoryError(pipeDirectory(), messageOf(cause), {
      cause,
    });
  });
}

/** True if the process that listened there is gone: it was killed, and left the socket behind. */
export async function isAbandoned(address: string): Promise<boolean> {
  const place = parseAddress(address);
  // A socket with a long path is reached through its folder, which may have been removed.
  return (
    place?.type === "unix" &&
    !(await isListening(place.path).catch((error: unknown) => !hasCode(error, "ENOENT")))
  );
}

/** Removes the socket of a member that is gone, and its directory if it stands beside a volume and is empty. */
export async function removeSocket(address: string): Promise<void> {
  const path = pathOf(address);
  await unlessError(unlink(path), "ENOENT");
  const directory = dirname(path);
  if (basename(directory) !== hiddenName()) return;
  // Another member may have a socket there, or may have removed the directory already.
  await unlessError(rmdir(directory), "ENOTEMPTY", "EEXIST", "ENOENT");
}

/**
 * A directory for sockets that this user alone can enter.
 *
 * @throws {@link SocketDirectoryError} `ERR_HOLDFAST_SOCKET_DIRECTORY`
 */
export async function privateSocketDirectory(): Promise<string> {
  const directory = await usableDirectory();
  if (directory instanceof SocketDirectoryError) throw directory;
  return directory;
}

function addressOf(path: string): string {
  return currentHost().isPosix ? `unix:${path}` : `${PIPE_PREFIX}${basename(path)}`;
}

function pathOf(address: string): string {
  return address.startsWith(PIPE_PREFIX)
    ? join(pipeDirectory(), address.slice(PIPE_PREFIX.length))
    : address.slice("unix:".length);
}

function pipeDirectory(): string {
  return join(tmpdir(), "holdfast-pipes");
}

function isOwn(directory: Stats): boolean {
  return currentHost().files.hasModes ? isPrivate(directory) : directory.isDirectory();
}

/** The best directory of this user that can be used, or why the last one can't. */
async function usableDirectory(): Promise<string | SocketDirectoryError> {
  let failure: SocketDirectoryError | undefined;
  for (const directory of currentHost().isPosix ? ownDirectories() : [pipeDirectory()]) {
    failure = await make(directory);
    if (failure === undefined) return directory;
  }
  return failure ?? new SocketDirectoryError(tmpdir(), "there is none");
}

/** Removes the stale sockets of killed members, for all volumes, because a volume may never be opened again. */
async function removeLeftOvers(directory: string): Promise<void> {
  for (const name of await namesIn(directory)) {
    const path = join(directory, name);
    const address = addressOf(path);
    if (name.endsWith(".sock") && (await isOld(path)) && (await isAbandoned(address)))
      await unlessError(unlink(path), "ENOENT");
  }
}

/** True if a socket is old enough to count as left over. A new one may belong to a process that is not listening yet. */
async function isOld(path: string): Promise<boolean> {
  // A socket that is missing or cannot be inspected is skipped.
  const facts = await lstat(path).catch(() => undefined);
  return facts !== undefined && wallClockMs() - facts.mtimeMs > LEFT_OVER_AGE_MS;
}

/** The real path of a volume's file; undefined if the volume is not a file. */
async function fileOf({ url }: LocalVolume): Promise<string | undefined> {
  const path = devicePath(url);
  if (path === undefined) return undefined;
  const file = await realpath(path);
  return (await stat(file)).isFile() ? file : undefined;
}

/** Makes a directory that only this user can enter; returns why it cannot be used. */
async function make(directory: string): Promise<SocketDirectoryError | undefined> {
  try {
    const parent = await stat(dirname(directory));
    // Root could create it in another user's XDG_RUNTIME_DIR, where it would block that user.
    if (basename(directory) === "holdfast" && parent.uid !== userId())
      return new SocketDirectoryError(directory, "its parent directory belongs to another user");
    await mkdir(directory, { recursive: true, mode: 0o700 });
    if (isOwn(await lstat(directory))) return undefined;
    return new SocketDirectoryError(directory, "other users can enter it");
  } catch (error) {
    const reason = messageOf(error);
    return new SocketDirectoryError(directory, reason, { cause: error });
  }
}

/** The entries of a directory that is private to this user; empty for any other directory. */
async function namesIn(directory: string): Promise<readonly string[]> {
  try {
    return isOwn(await lstat(directory)) ? await readdir(directory) : [];
  } catch (error) {
    // A missing or inaccessible directory has no sockets of this user.
    if (hasCode(error, "ENOENT", "ENOTDIR", "EACCES", "EPERM")) return [];
    throw error;
  }
}
