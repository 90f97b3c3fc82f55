/*
 * Measures whether memory is short: under a hard limit less than 256 MiB is left, and less than half of that limit.
 *
 * The hard limits are the machine's memory, and those of the process's control group and of the groups above it. The kernel counts what all
 * processes under a limit use. `process.availableMemory` would not do: it takes a reservation for a limit, counts the page cache as used,
 * and overlooks the groups above.
 */
import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { dirname, join } from "node:path";

/** The memory of a container, or of a machine. */
export interface ContainerMemory {
  /** The lowest memory limit that applies to this process, whether it is a hard limit or not. */
  readonly usableBytes: number;
  /** The bytes that are still free under the memory limit, if they are few; otherwise `Infinity`. */
  readonly leftBytes: number;
}

/**
 * Memory counts as short when less than this is free under a limit, and less than half of that limit. It is room for
 * the 64 MiB of garbage buffers that V8 lets accumulate in each of four threads.
 */
const SHORT_BYTES = 256 * 2 ** 20;

/** Bytes of memory that this process may use: the machine's, or the limit of its container if that is less. */
export function usableMemoryBytes(): number {
  return containerMemory().usableBytes;
}

/** Reads the present state. @param root - The folder that has `proc` and `sys`. */
export function containerMemory(root: string = "/"): ContainerMemory {
  // Without a limit the runtime says 0, or a number far above any memory.
  const constrainedBytes = ifReadable(() => process.constrainedMemory()) ?? 0;
  let usableBytes = Math.min(ifReadable(totalmem) ?? Infinity, constrainedBytes || Infinity);
  let leftBytes = Infinity;
  for (const [limitBytes, freeBytes] of hardLimits(root)) {
    usableBytes = Math.min(usableBytes, limitBytes);
    if (freeBytes < Math.min(SHORT_BYTES, limitBytes / 2, leftBytes)) leftBytes = Math.max(0, freeBytes);
  }
  return { usableBytes, leftBytes };
}

function* hardLimits(root: string): Generator<[limitBytes: number, freeBytes: number]> {
  const textOf = (...path: string[]): string =>
    ifReadable(() => readFileSync(join(root, ...path), "utf8")) ?? "";
  // The machine's memory is read from /proc/meminfo, because `os.freemem` counts the page cache as used on Bun and on
  // macOS.
  const machine = textOf("proc/meminfo");
  yield [
    1024 * (figureIn(machine, "MemTotal:") ?? Infinity),
    1024 * (figureIn(machine, "MemAvailable:") ?? Infinity),
  ];

  const groups = textOf("proc/self/cgroup");
  const ofVersion1 = /^\d+:(?:[^:\n]*,)?memory(?:,[^:\n]*)?:(\/.*)$/m.exec(groups)?.[1];
  const [mount, limitFile, uses] =
    ofVersion1 === undefined
      ? ["sys/fs/cgroup", "memory.max", ["anon", "shmem"]]
      : ["sys/fs/cgroup/memory", "memory.limit_in_bytes", ["total_rss", "total_shmem"]];
  // The memory limits of this process's cgroup and of all its ancestors are read. A container may see its own cgroup as
  // the root, and then the deeper folders of the path do not exist.
  for (
    let path = ofVersion1 ?? /^0::(\/.*)$/m.exec(groups)?.[1];
    path;
    path = path === "/" ? "" : dirname(path)
  ) {
    const ownBytes = figureIn(textOf(mount, path, limitFile), "");
    if (ownBytes === undefined && ofVersion1 === undefined) continue;
    const counts = textOf(mount, path, "memory.stat");
    // In cgroup version 1, `memory.stat` includes the limits of the ancestor cgroups, even if a container cannot see
    // those.
    const limitBytes = figureIn(counts, "hierarchical_memory_limit") ?? ownBytes;
    if (limitBytes !== undefined)
      yield [limitBytes, uses.reduce((free, name) => free - (figureIn(counts, name) ?? 0), limitBytes)];
    else if (counts !== "") return;
  }
}

/** The number after `name` at the start of a line. A group without a limit has the word "max" there, or nearly 2^63. */
function figureIn(text: string, name: string): number | undefined {
  const figure = Number(new RegExp(String.raw`^${name} *(\d+)`, "m").exec(text)?.[1]);
  return Number.isSafeInteger(figure) ? figure : undefined;
}

/**
 * Runs a read of a memory figure, such as a cgroup's limit, and returns undefined on any error. Other systems lack the
 * cgroup files, and each sandbox refuses them with an error of its own.
 */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
