/*
 * Windows, for one host with a local disk. The facts are those of libuv's src/win/fs.c and pipe.c, and of Microsoft's pages on the calls.
 *
 * `fdatasync` is `FlushFileBuffers`, which also flushes the drive. libuv opens files with all three modes of sharing, so an open file can be
 * renamed and deleted, but not replaced. An open without sharing fails while any process has the file open, and the kernel closes the
 * handles of a process after its last thread. That proves an end, whatever process has its number by then, and also after a restart.
 *
 * A named pipe has the default rights: only its user, administrators and the system can write to it.
 */
import { constants } from "node:fs";
import { win32 } from "node:path";
import { unlessError } from "@holdfast/environment/stable";
import type { Host, Mount } from "./host.ts";
import { bootlessIdentity, posix, syncOpened } from "./posix.ts";

/** `UV_FS_O_EXLOCK`, for which Node.js has no name. */
const WITHOUT_SHARING = 0x10000000;

/** `UV_FS_O_TEMPORARY`. */
const DELETE_ON_CLOSE = 0x40;

/** A mapped drive has become such a path when its links are resolved. Several hosts mount the volumes of a cluster. */
const SHARED_PATH = /^(?:\\\\(?![?.]\\[a-z]:)|[a-z]:\\ClusterStorage\\)/i;

export const windows: Host = {
  name: "Windows",
  isPosix: false,
  processes: { own: bootlessIdentity, isGone: () => false },
  sockets: {
    ...posix.sockets,
    pathBytesMax: 256,
    place: () => "apart",
    pathOfName: (name) => `\\\\.\\pipe\\${name}`,
    areNamesFiles: false,
    waitsWhileFull: true,
  },
  files: {
    ...posix.files,
    lockFlag: WITHOUT_SHARING,
    // Many programs refuse to share a file with a writer.
    keepFlags: constants.O_RDONLY,
    temporaryFlag: DELETE_ON_CLOSE,
    // A sharing violation is EBUSY. EPERM: the file to replace is open, or is being deleted. Such a file also keeps its folder from being empty.
    holdCodes: { opening: ["EBUSY"], removing: ["EBUSY", "EPERM", "EACCES", "ENOTEMPTY"] },
    hasModes: false,
    mountOf: (path) => Promise.resolve(driveOf(path)),
    syncFolder,
  },
};

function driveOf(path: string): Mount {
  const { root } = win32.parse(path);
  return { point: root, type: SHARED_PATH.test(path) ? "smb3" : "windows-drive", source: root, options: [] };
}

/** A flush needs the right to write. Where a folder refuses it, NTFS still logs names in their order, and each flush of a file writes that log. */
async function syncFolder(path: string | Buffer): Promise<void> {
  await unlessError(syncOpened(path, "r+"), "EPERM", "EACCES", "EISDIR", "EINVAL", "EBUSY");
}
