/*
 * The memory that this process may use, and the number of processes that share it.
 *
 * Node.js knows only the limit of the process's own control group. A limit may also stand on a group above it, such as a slice of systemd.
 */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { totalmem } from "node:os";
import { dirname, join } from "node:path";
import { codeOf } from "@holdfast/environment/stable";

/** The memory of a container, or of a machine. */
export interface ContainerMemory {
  readonly limitBytes: number;
  /** The processes under that limit that run the same program as this one, which is Node.js. 1 if no control group sets the limit. */
  readonly processCount: number;
}

/** No more groups and processes than this are looked at. */
const LOOKS_MAX = 256;

/** Bytes of memory that this process may use: the machine's, or the limit of its container if that is less. */
export function usableMemoryBytes(): number {
  return tightestGroup("/").limitBytes;
}

/** Reads the present state, which may change while a container runs. @param root - The folder that has `proc` and `sys`. */
export function containerMemory(root: string = "/"): ContainerMemory {
  const { limitBytes, folder } = tightestGroup(root);
  const groups = folder === undefined ? [] : [folder];
  const pids: string[] = [];
  for (const group of groups) {
    pids.push(...(textOf(join(group, "cgroup.procs")).match(/\d+/g) ?? []).slice(0, LOOKS_MAX - pids.length));
    for (const entry of ifReadable(() => readdirSync(group, { withFileTypes: true })) ?? [])
      if (entry.isDirectory() && groups.length < LOOKS_MAX) groups.push(join(group, entry.name));
  }
  const programOf = (pid: string): string | undefined =>
    ifReadable(() => readlinkSync(join(root, "proc", pid, "exe")));
  const own = programOf("self");
  return {
    limitBytes,
    processCount: Math.max(1, pids.filter((pid) => own && programOf(pid) === own).length),
  };
}

function tightestGroup(root: string): { readonly limitBytes: number; readonly folder?: string } {
  const groups = textOf(join(root, "proc/self/cgroup"));
  const ofVersion1 = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(\/.*)$/m.exec(groups)?.[1];
  const [mount, files] =
    ofVersion1 === undefined
      ? ["sys/fs/cgroup", ["memory.max", "memory.high"]]
      : ["sys/fs/cgroup/memory", ["memory.limit_in_bytes"]];
  let tightest: ReturnType<typeof tightestGroup> = { limitBytes: totalmem() };
  // A container may see its own group as the top. The lower part of its path is then missing.
  for (let path = ofVersion1 ?? /^0::(\/.*)$/m.exec(groups)?.[1]; path !== undefined;) {
    const folder = join(root, mount, path);
    for (const file of files) {
      const limitBytes = Number.parseInt(textOf(join(folder, file)), 10);
      if (limitBytes > 0 && limitBytes < tightest.limitBytes) tightest = { limitBytes, folder };
    }
    path = path === "/" ? undefined : dirname(path);
  }
  // Node.js may know a limit that these files do not show. Without one it says undefined, 0 or 2^64, by its version.
  return { ...tightest, limitBytes: Math.min(tightest.limitBytes, process.constrainedMemory() || Infinity) };
}

function textOf(path: string): string {
  return ifReadable(() => readFileSync(path, "utf8")) ?? "";
}

/** Other systems lack these files, sandboxes close them, and processes and groups end at any time. */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    return undefined;
  }
}
