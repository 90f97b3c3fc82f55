/* The limits of this thread's JavaScript heap. */
import { getHeapStatistics } from "node:v8";
import { resourceLimits } from "node:worker_threads";
import { containerMemory } from "@holdfast/block-device/internal";
import { MIB } from "@holdfast/environment/internal";

/** By default, young objects have up to a twentieth of the heap, and no more than this. */
const YOUNG_BYTES_MAX = 96 * MIB;

let limitBytes: number | undefined;
let lastingBytes: number | undefined;

/**
 * The limit for young and lasting objects together.
 * Bun's heap grows until the system ends the process, so half of the memory stands for its limit.
 */
export function heapLimitBytes(): number {
  return (limitBytes ??=
    "bun" in process.versions
      ? Math.floor(containerMemory().usableBytes / 2)
      : getHeapStatistics().heap_size_limit);
}

/** The limit for lasting objects, which `--max-old-space-size` sets. V8 tells only the sum with the limit for young objects. */
export function lastingLimitBytes(): number {
  return (lastingBytes ??= heapLimitBytes() - youngLimitBytes(heapLimitBytes()));
}

/** A flag may be meant for child processes only, so it counts only as far as it is plausible. */
function youngLimitBytes(totalBytes: number): number {
  const semiBytes = flagBytes(/-max[-_]semi[-_]space[-_]size=(\d+)/g);
  // V8 has three such spaces, and rounds their size up to a power of two.
  const youngBytes = semiBytes && 3 * 2 ** Math.ceil(Math.log2(semiBytes));
  if (youngBytes && youngBytes < totalBytes) return youngBytes;
  const oldBytes = flagBytes(/-max[-_]old[-_]space[-_]size=(\d+)/g);
  if (oldBytes !== undefined && oldBytes < totalBytes)
    return Math.min(YOUNG_BYTES_MAX, totalBytes - oldBytes);
  const youngMib = resourceLimits.maxYoungGenerationSizeMb;
  return youngMib === undefined ? Math.min(YOUNG_BYTES_MAX, totalBytes / 20) : youngMib * MIB;
}

function flagBytes(flag: RegExp): number | undefined {
  const mib = [...[process.env["NODE_OPTIONS"], ...process.execArgv].join(" ").matchAll(flag)].at(-1)?.[1];
  return mib === undefined ? undefined : Number(mib) * MIB;
}
