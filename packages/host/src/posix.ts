/* A system of which only POSIX is known, such as a BSD. The other systems begin with it. */
import { createHash } from "node:crypto";
import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { hostname } from "node:os";
import type { ProcessIdentity } from "@holdfast/environment";
import { BOOTLESS_NAMESPACE, hasCode, UNKNOWN_PROCESS, unlessError } from "@holdfast/environment/stable";
import { syncFile } from "./flush.ts";
import type { Host, Mount } from "./host.ts";

/** A record on the volume has room for the longest name of Linux. macOS allows 255 bytes. */
const HOST_NAME_BYTES_MAX = 64;

export const posix: Host = {
  name: "this system",
  isPosix: true,
  processes: { own: bootlessIdentity, isGone: () => false },
  sockets: {
    pathBytesMax: 103,
    place: () => "folder",
    // Not `os.tmpdir()`, which has 48 bytes on macOS, and differs between users.
    pathOfName: (name) => `/tmp/${name}`,
    areNamesFiles: true,
    realm: () => "",
    refusesOnlyWhenClosed: false,
    waitsWhileFull: false,
  },
  files: {
    directFlag: 0,
    durableFlag: 0,
    lockFlag: 0,
    keepFlags: constants.O_WRONLY,
    unnamedFlag: () => 0,
    temporaryFlag: 0,
    holdCodes: { opening: [], removing: [] },
    hasModes: true,
    mountOf: () => Promise.resolve(undefined),
    syncFolder,
  },
};

/** This process on a system that tells no boot id. Only what it leaves beside the volume can prove its end. */
export function bootlessIdentity(): ProcessIdentity {
  return { ...UNKNOWN_PROCESS, hostName: ownHostName(), namespace: BOOTLESS_NAMESPACE, pid: process.pid };
}

/** The name of this host in at most 64 bytes. A longer one ends with a hash, so two hosts still differ. */
export function ownHostName(): string {
  const name = hostname();
  if (Buffer.byteLength(name) <= HOST_NAME_BYTES_MAX) return name;
  const ending = `~${createHash("sha256").update(name).digest("hex").slice(0, 12)}`;
  const { read } = new TextEncoder().encodeInto(name, new Uint8Array(HOST_NAME_BYTES_MAX - ending.length));
  return name.slice(0, read) + ending;
}

/** Signal 0 tells whether a process exists, also one that /proc hides. It does nothing to the process. */
export function isThere(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return !hasCode(error, "ESRCH");
  }
}

/** EINVAL means that the file system has no flush for folders, as on some network shares. It does not report a lost write. */
async function syncFolder(path: string | Buffer): Promise<void> {
  await unlessError(syncOpened(path, "r"), "EINVAL");
}

/** Opens a file or a folder, and flushes it. */
export async function syncOpened(path: string | Buffer, flags: string): Promise<void> {
  const opened = await open(path, flags);
  await syncFile(opened).finally(() => opened.close());
}

/** The mount that a path without links leads to. `mounts` are in the order of mounting: a later one hides those at and below its point. */
export function mountAt(path: string, mounts: readonly Mount[]): Mount | undefined {
  const above = mounts.filter(({ point }) => point === "/" || path === point || path.startsWith(`${point}/`));
  // The root may be listed late, and hides nothing.
  return above.findLast(({ point }) => point !== "/") ?? above.at(-1);
}
