/* Linux. Only it has O_DIRECT, which lets several hosts see one content, and an O_DSYNC that reaches through the drive's cache. */
import { constants, existsSync, readFileSync } from "node:fs";
import type { Host } from "./host.ts";
import { parseMountInfo } from "./linux/mount-info.ts";
import { isGone } from "./linux/process-end.ts";
import { inodeOf, ownIdentity } from "./linux/process-identity.ts";
import { mountAt, posix } from "./posix.ts";

/** `sun_path` without the zero behind it. */
const PATH_BYTES_MAX = 107;

/** The namespace of process ids that is in no container (`PROC_PID_INIT_INO` in the kernel's proc_ns.h). */
const FIRST_PID_NAMESPACE = 0xeffffffcn;

/** Node.js has no name for it. */
const O_TMPFILE = 0o20000000 | constants.O_DIRECTORY;

export const linux: Host = {
  name: "Linux",
  isPosix: true,
  processes: { own: ownIdentity, isGone },
  sockets: {
    pathBytesMax: PATH_BYTES_MAX,
    place: () => (isNode() && namespaceNumber("pid") === FIRST_PID_NAMESPACE ? "either" : "folder"),
    // An abstract socket (unix(7)). Versions of Node.js pad a shorter name differently, and would not find each other.
    pathOfName: (name) => `\0${name}`.padEnd(PATH_BYTES_MAX + 1, "."),
    areNamesFiles: false,
    realm: () => String(namespaceNumber("net")),
    refusesOnlyWhenClosed: true,
    waitsWhileFull: false,
  },
  files: {
    ...posix.files,
    directFlag: constants.O_DIRECT,
    durableFlag: constants.O_DSYNC,
    unnamedFlag: () => (existsSync("/proc/self/fd") ? O_TMPFILE : 0),
    // The file comes from the kernel's memory, and the thread pool may be full.
    mountOf: async (path) => mountAt(path, parseMountInfo(readFileSync("/proc/self/mountinfo", "utf8"))),
  },
};

/** Bun and Deno are not known to bind abstract sockets as Node.js does. */
function isNode(): boolean {
  return !("bun" in process.versions || "deno" in process.versions);
}

/** 0 if /proc does not tell. */
function namespaceNumber(kind: "pid" | "net"): bigint {
  try {
    return inodeOf(kind);
  } catch {
    return 0n;
  }
}
