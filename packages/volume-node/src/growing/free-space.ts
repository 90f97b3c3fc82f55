/*
 * The free space of a file system.
 *
 * statfs(2) counts blocks of `frsize` bytes. `bsize` is the best size of a transfer, which in a shared folder of Docker Desktop is 256 times
 * as much. Bun and Deno give no `frsize`, so where the two may differ, stat(1) is asked once there.
 */
import type { StatsFs } from "node:fs";
import { statFileSystem, statPath } from "@holdfast/block-device/internal";
import { clearTimeout, setTimeout } from "@holdfast/environment/real-time";
import { runProgram } from "@holdfast/host/internal";

/** The two figures differ only if the size of a block is unknown. */
export interface FreeSpace {
  /** The room that a status may claim. */
  readonly leastBytes: number;
  /** More than this is refused without an attempt. */
  readonly mostBytes: number;
  /** False if the file system reports no size at all. */
  readonly hasSize: boolean;
}

/** A `bsize` up to this is a block, and no size of a transfer. */
const PAGE_BYTES = 4096;

/** No file system counts in less. */
const SECTOR_BYTES = 512;

/** NFS and ZFS have large blocks, and give one size for both fields. */
const ONE_SIZE_MAGICS: ReadonlySet<number> = new Set([0x6969, 0x2fc12fc1]);

/** stat(1) takes milliseconds, unless the file system hangs. */
const ASK_MS = 10_000;

/** The answers of stat(1), by file system. */
const answers: Map<string, Promise<number | undefined>> = new Map();

/** The space that this user may still take in the file system of `path`. */
export async function freeSpaceOf(path: string): Promise<FreeSpace> {
  const facts = await statFileSystem(path);
  const blockBytes = await blockBytesOf(path, facts);
  return {
    leastBytes: facts.bavail * (blockBytes ?? SECTOR_BYTES),
    mostBytes: facts.bavail * (blockBytes ?? facts.bsize),
    hasSize: facts.blocks > 0,
  };
}

async function blockBytesOf(
  path: string,
  { type, bsize, frsize = 0 }: Omit<StatsFs, "frsize"> & { readonly frsize?: number },
): Promise<number | undefined> {
  if (frsize > 0) return frsize;
  // Only the statfs(2) of Linux has two sizes.
  if (process.platform !== "linux" || bsize <= PAGE_BYTES || ONE_SIZE_MAGICS.has(type)) return bsize;
  const key = `${(await statPath(path)).dev} ${type} ${bsize}`;
  if (!answers.has(key)) answers.set(key, askForBlockBytes(path));
  return await answers.get(key);
}

/** Undefined if there is no such program, or this process may not start it. */
async function askForBlockBytes(path: string): Promise<number | undefined> {
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(), ASK_MS);
  const [answer] = await Promise.allSettled([
    runProgram(["stat", "-f", "-c", "%S", "--", path], {
      signal: limit.signal,
      cannotStart: (_, cause) => cause,
    }),
  ]);
  clearTimeout(timer);
  const bytes = answer.status === "fulfilled" ? Number(String(answer.value.output)) : 0;
  return bytes > 0 ? bytes : undefined;
}
