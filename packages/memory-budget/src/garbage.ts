/*
 * Bounds the dead buffers and long strings of a thread while the memory of its container is short.
 *
 * V8 starts a full collection only when buffers have grown by 64 MiB or more, in each thread and whatever the container's limit. Four processes
 * would fill half a gigabyte that way.
 */
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { isRangeError, MIB } from "@holdfast/environment/internal";

const V8_GROWTH_BYTES = 64 * MIB;

/**
 * The lowest total size of buffers and large objects since the last collection. It starts at 0, so that garbage from
 * before a memory shortage counts too.
 */
let leastBytes = 0;

/** Starts a garbage collection if buffers and large objects have grown by `bytesMax`. Bun and Deno offer no way to start one. */
export function limitGarbage(bytesMax: number): void {
  if ("bun" in process.versions || "deno" in process.versions) return;
  const { external_memory: bufferBytes, used_heap_size: heapBytes } = getHeapStatistics();
  // Long strings, such as the text of long values, lie in V8's spaces for large objects, so those are counted together
  // with the buffers.
  const usedBytes = getHeapSpaceStatistics()
    .filter(({ space_name: name }) => name.endsWith("large_object_space"))
    .reduce((sum, { space_used_size: bytes }) => sum + bytes, bufferBytes);
  leastBytes = Math.min(leastBytes, usedBytes);
  // A garbage collection takes longer on a larger heap, so the threshold for starting one is at least a quarter of the
  // heap.
  if (usedBytes - leastBytes < Math.max(bytesMax, heapBytes / 4)) return;
  startCollection();
  leastBytes = Infinity;
}

/**
 * Node.js has no call for a collection, and changing a flag of V8 can end the process. So this allocates a buffer that is large enough
 * to make V8 collect. Its pages are never touched, and take no memory.
 */
function startCollection(): void {
  try {
    void new ArrayBuffer(V8_GROWTH_BYTES);
  } catch (error) {
    // The allocation may fail if the address space is limited. That is harmless, because V8 collects all garbage before
    // it gives up.
    if (!isRangeError(error)) throw error;
  }
}
