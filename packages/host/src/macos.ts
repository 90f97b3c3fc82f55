/*
 * macOS, for one host. A durable write ends with `fdatasync`, which libuv makes `fcntl(F_FULLFSYNC)`, the one call that flushes the drive
 * (`uv__fs_fsync` in its src/unix/fs.c; Apple's fsync(2)). If that fails, libuv silently makes a weaker flush. For Bun, see drive-flush.ts.
 *
 * Signal 0 also succeeds for a zombie, and says nothing of threads. The lock of O_EXLOCK (open(2)) tells of both: it ends with its descriptor.
 */
import { execFile, execFileSync } from "node:child_process";
import { constants } from "node:fs";
import { promisify } from "node:util";
import type { ProcessIdentity } from "@holdfast/environment";
import { UNKNOWN_PROCESS } from "@holdfast/environment/stable";
import { monotonicMs } from "@holdfast/environment/real-time";
import type { Host, Mount } from "./host.ts";
import { bootlessIdentity, isThere, mountAt, ownHostName, posix } from "./posix.ts";

/** Node.js has no name for it (sys/fcntl.h). */
const O_EXLOCK = 0x20;

/** One opening asks for the mounts about ten times, and each listing starts a program. */
const MOUNTS_KEPT_MS = 5000;

export const macOs: Host = {
  ...posix,
  name: "macOS",
  processes: {
    own: ownIdentity,
    // There are no namespaces. Without a start time, a process is gone only while no other one has its id.
    isGone: (other, own) =>
      own.bootId !== "" && other.bootId === own.bootId && other.pid > 0 && !isThere(other.pid),
  },
  sockets: { ...posix.sockets, place: () => "apart" },
  files: {
    ...posix.files,
    lockFlag: O_EXLOCK | constants.O_NONBLOCK,
    keepFlags: constants.O_WRONLY | O_EXLOCK | constants.O_NONBLOCK,
    mountOf: async (path) => mountAt(path, await listMounts()),
  },
};

/** Reads what mount(8) prints: `SOURCE on POINT (TYPE, OPTION, …)`. */
export function parseMountTable(text: string): readonly Mount[] {
  return text.split("\n").flatMap((line) => {
    const [, source, point, words] = /^(.+?) on (\/.*) \(([^()]+)\)$/.exec(line) ?? [];
    const [type, ...options] = words?.split(", ") ?? [];
    return source === undefined || point === undefined || type === undefined
      ? []
      : [{ point, type, source, options }];
  });
}

function ownIdentity(): ProcessIdentity {
  try {
    const bootId = execFileSync("/usr/sbin/sysctl", ["-n", "kern.bootsessionuuid"], {
      encoding: "utf8",
      stdio: ["ignore", "pipe", "ignore"],
    });
    return { ...UNKNOWN_PROCESS, hostName: ownHostName(), bootId: bootId.trim(), pid: process.pid };
  } catch {
    // A sandbox may forbid the program.
    return bootlessIdentity();
  }
}

let listed: { readonly atMs: number; readonly mounts: Promise<readonly Mount[]> } | undefined;

function listMounts(): Promise<readonly Mount[]> {
  if (listed === undefined || monotonicMs() - listed.atMs > MOUNTS_KEPT_MS)
    listed = {
      atMs: monotonicMs(),
      mounts: promisify(execFile)("/sbin/mount").then(({ stdout }) => parseMountTable(stdout)),
    };
  return listed.mounts;
}
