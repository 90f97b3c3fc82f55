/*
 * Where a file lies, as far as its growth and the sockets beside it depend on that.
 */
import { dirname } from "node:path";
import { realPath, statFileSystem, statPath } from "./file-calls.ts";
import { fileSystemKind } from "./file-systems.ts";
import { mountOf } from "./mounts.ts";

/** True for a file or folder on NFS, SMB or another file system that several hosts mount. */
export async function isOnNetwork(path: string): Promise<boolean> {
  return (await fileSystemKind(path)) === "network";
}

/**
 * True if a socket in this folder answers everybody who sees it for as long as it is open. Shared folders of guests do not promise that: 9P
 * without a cache makes a new inode at each look, and the kernel finds a socket by its inode.
 */
export async function keepsSockets(folder: string): Promise<boolean> {
  return (await fileSystemKind(folder)) === "exclusive";
}

/**
 * Names a file among those of its folder, also after its file system was mounted anew: Btrfs, ZFS and overlay get another device number
 * then. A view of the folder through another type of file system has another name.
 *
 * Undefined for anything but a file on a file system of one kernel, and for a file that is mounted without its folder.
 */
export async function lastingIdentity(path: string): Promise<string | undefined> {
  const real = await realPath(path);
  const [file, folder] = [await statPath(real), await statPath(dirname(real))];
  if (!file.isFile() || (await fileSystemKind(real)) !== "exclusive") return undefined;
  // Files of an overlay may show the number of their layer.
  if (file.dev !== folder.dev && ((await mountOf(real))?.point ?? real) === real) return undefined;
  return `inode:${(await statFileSystem(real)).type >>> 0}:${file.ino}`;
}
