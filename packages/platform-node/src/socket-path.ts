/*
 * Paths of Unix sockets. Linux has room for 107 bytes, macOS for 103. A socket in a folder with a longer path is reached through a
 * descriptor of that folder, or, without /proc, through a symbolic link to it.
 *
 * The calls here need no thread pool. `connect` and `bind` look up the same folder on the calling thread anyway.
 */
import {
  closeSync,
  constants,
  existsSync,
  mkdtempSync,
  openSync,
  rmdirSync,
  symlinkSync,
  unlinkSync,
} from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { unlessThrown } from "@holdfast/environment/stable";
import { currentHost } from "@holdfast/host";

/** What stands before the name at most: Linux gives a process no more than 2^30 descriptors. A link's path is no longer. */
const PREFIX_BYTES_MAX = "/proc/self/fd/1073741824/".length;

/** Not `os.tmpdir()`, which has 48 bytes on macOS. */
const LINK_FOLDER_PREFIX = "/tmp/holdfast-";

/** A path that the system takes, until it is released. */
export interface SocketPath {
  readonly path: string;
  readonly release: () => void;
}

/** True if a socket with this path can be reached. */
export function isSocketPath(path: string): boolean {
  if (path === "" || path.includes("\0")) return false;
  if (Buffer.byteLength(path) <= currentHost().sockets.pathBytesMax) return true;
  return PREFIX_BYTES_MAX + Buffer.byteLength(basename(path)) <= currentHost().sockets.pathBytesMax;
}

/** Makes a path short enough. @throws what opening its folder, or making the link, throws. */
export async function shortSocketPath(path: string): Promise<SocketPath> {
  // Node.js would cut a longer path short. An abstract name has no zero behind it.
  if (path.startsWith("\0") || Buffer.byteLength(path) <= currentHost().sockets.pathBytesMax)
    return { path, release: () => {} };
  return existsSync("/proc/self/fd") ? throughDescriptor(path) : throughLink(path);
}

function throughDescriptor(path: string): SocketPath {
  const folder = openSync(dirname(path), constants.O_RDONLY | constants.O_DIRECTORY);
  return {
    path: `/proc/self/fd/${folder}/${basename(path)}`,
    // Nothing can be wrong with a descriptor that was only opened.
    release: () => closeSync(folder),
  };
}

/** The link stands in a new folder that only this user can enter, so that nobody can turn it elsewhere. */
function throughLink(path: string): SocketPath {
  const folder = mkdtempSync(LINK_FOLDER_PREFIX);
  const link = `${folder}/to`;
  const release = (): void => {
    removeIfThere(() => unlinkSync(link));
    removeIfThere(() => rmdirSync(folder));
  };
  try {
    symlinkSync(resolve(dirname(path)), link);
  } catch (error) {
    release();
    throw error;
  }
  return { path: `${link}/${basename(path)}`, release };
}

/** The system clears old files out of /tmp. */
function removeIfThere(remove: () => void): void {
  unlessThrown(() => remove(), "ENOENT");
}
