/*
 * The default size of an open volume's caches.
 */
import { MIB } from "@holdfast/environment/internal";

/** A host often runs several members, beside the programs that use them. */
const MEMORY_SHARE = 1 / 16;

const DEFAULT_BYTES_MIN = 8 * MIB;

/** Holds the indexes of 400 million small items. */
const DEFAULT_BYTES_MAX = 1024 * MIB;

/** The default of `cacheBytes` for a process that may use `memoryBytes`. */
export function defaultCacheBytes(memoryBytes: number): number {
  return Math.min(DEFAULT_BYTES_MAX, Math.max(DEFAULT_BYTES_MIN, Math.floor(memoryBytes * MEMORY_SHARE)));
}
