/*
 * The default size of an open volume's caches.
 */
import { MIB } from "@holdfast/environment/internal";

/** The default share of memory. It is small, because a host often runs several members besides their applications. */
const MEMORY_SHARE = 1 / 16;

const DEFAULT_BYTES_MIN = 8 * MIB;

/** Holds the indexes of 400 million small items. */
const DEFAULT_BYTES_MAX = 1024 * MIB;

/**
 * The share of the V8 heap for text keys. It is small, because the application needs the heap, and exhausting it ends the process. The
 * heap's limit includes the young generation, of up to 192 MiB.
 */
const HEAP_SHARE = 1 / 128;

/** Holds 150,000 usual keys. More would lengthen the pauses of the collector. */
const TEXT_HEAP_BYTES_MAX = 16 * MIB;

/** The default of `cacheBytes` for a process that may use `memoryBytes`. */
export function defaultCacheBytes(memoryBytes: number): number {
  return Math.min(DEFAULT_BYTES_MAX, Math.max(DEFAULT_BYTES_MIN, Math.floor(memoryBytes * MEMORY_SHARE)));
}

/** The bytes that a cache may spend on text keys in a heap with this limit. */
export function textHeapBytesIn(heapBytes: number): number {
  return Math.min(TEXT_HEAP_BYTES_MAX, Math.floor(heapBytes * HEAP_SHARE));
}
