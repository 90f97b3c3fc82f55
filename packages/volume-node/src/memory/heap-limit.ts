/* The limits of this thread's JavaScript heap. */
import { getHeapStatistics } from "node:v8";
import { resourceLimits } from "node:worker_threads";
import { containerMemory } from "@holdfast/block-device/internal";
import { MIB } from "@holdfast/environment/internal";

/** By default, young objects have up to a twentieth of the heap, and no more than this. */
const YOUNG_BYTES_MAX = 96 * MIB;

let lastingBytes: number | undefined;

/** The limit for young and lasting objects together. Bun has no such limit. */
export function heapLimitBytes(): number {
  return "bun" in process.versions ? Infinity : getHeapStatistics().heap_size_limit;
}

/**
 * The limit for lasting objects, which `--max-old-space-size` sets. V8 tells only the sum with the limit for young objects.
 * Bun's heap grows until the system ends the process, so half of the memory stands for its limit.
 */
export function lastingLimitBytes(): number {
  if (lastingBytes !== undefined) return lastingBytes;
  const totalBytes = heapLimitBytes();
  if (totalBytes === Infinity) return (lastingBytes = containerMemory().usableBytes / 2);
  // The flag may be meant for child processes only, so the difference counts only as far as young objects can explain it.
  return (lastingBytes = totalBytes - Math.min(YOUNG_BYTES_MAX, Math.max(0, youngLimitBytes(totalBytes))));
}

function youngLimitBytes(totalBytes: number): number {
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  const lastingMib = [...flags.matchAll(/-max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  if (lastingMib !== undefined) return totalBytes - Number(lastingMib) * MIB;
  const youngMib = resourceLimits.maxYoungGenerationSizeMb;
  return youngMib === undefined ? totalBytes / 20 : youngMib * MIB;
}
