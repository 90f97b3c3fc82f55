/*
 * Bounds the dead buffers and long strings of a thread.
 *
 * V8 starts a full collection only when buffers have grown by 64 MiB, in each thread and whatever the container's limit. Four processes
 * would fill half a gigabyte that way.
 */
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { MIB } from "@holdfast/environment/internal";

const V8_GROWTH_BYTES = 64 * MIB;

/** The least that they have taken since the last collection. */
let leastBytes = Infinity;

let collect: (() => void) | undefined;

/** Collects garbage if they have grown by `bytesMax`. Where V8 does that soon enough, or is absent, it does nothing. */
export function limitGarbage(bytesMax: number): void {
  if (bytesMax >= V8_GROWTH_BYTES || "bun" in process.versions || "deno" in process.versions) return;
  const { external_memory: bufferBytes, used_heap_size: heapBytes } = getHeapStatistics();
  // The text of a long value lies in the spaces for large objects.
  const usedBytes = getHeapSpaceStatistics()
    .filter(({ space_name: name }) => name.endsWith("large_object_space"))
    .reduce((sum, { space_used_size: bytes }) => sum + bytes, bufferBytes);
  leastBytes = Math.min(leastBytes, usedBytes);
  // A collection takes as long as the heap is large, so a large heap gets fewer.
  if (usedBytes - leastBytes < Math.max(bytesMax, heapBytes / 4)) return;
  (collect ??= collector())();
  leastBytes = Infinity;
}

/** Node.js has no call for a collection. The flag gives one to new contexts, and is taken back so that the program's own get none. */
function collector(): () => void {
  const given: typeof collect = runInNewContext("globalThis.gc");
  if (given !== undefined) return given;
  setFlagsFromString("--expose-gc");
  const made: typeof collect = runInNewContext("globalThis.gc");
  setFlagsFromString("--no-expose-gc");
  // Another thread may have taken the flag back in between. The next collection then tries again.
  return made ?? (() => void (collect = undefined));
}
