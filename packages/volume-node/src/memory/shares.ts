/*
 * Divides the memory of a container between its processes, and the share of a process between its uses.
 *
 * Most of a share is left to Node.js and to the application.
 */
import type { ContainerMemory } from "@holdfast/block-device/internal";
import { MIB } from "@holdfast/environment/internal";

/** The limits of one thread that has members. */
export interface MemoryShares {
  /** All caches that have no `cacheBytes`. */
  readonly cacheBytes: number;
  /** The part of the caches that text keys may take on the JavaScript heap. */
  readonly textHeapBytesMax: number;
  /** All memtables. Writers wait beyond it. */
  readonly memtableBytes: number;
  /** Writes that were made and not awaited. Their values are in memory already, so waiting would not help, and further ones are refused. */
  readonly waitingBytes: number;
  /** Dead buffers. */
  readonly garbageBytes: number;
  /** False if merges run one at a time and without a thread, which takes some 20 MiB. */
  readonly hasMergeThread: boolean;
  /** True if the merges of long values run one at a time. Each needs several megabytes, and a longer load has more of them at once. */
  readonly hasLongMergesInTurn: boolean;
}

/** Holds the indexes of 400 million small items. */
const CACHE_BYTES_MAX = 1024 * MIB;

/** Holds 150,000 usual keys. More would lengthen the pauses of the collector. */
const TEXT_HEAP_BYTES_MAX = 16 * MIB;

/** Less would leave no room for the indexes of a lookup, and make tiny segments. */
const PART_BYTES_MIN = 4 * MIB;

/** A full memtable, and one that is being flushed. One store gains no speed from more, but a long load would fill it. */
const MEMTABLES_BYTES = 16 * MIB;

/** The limit of the journal's queue. */
const WAITING_BYTES_MAX = 1024 * MIB;

/** More would save few collections, and a long load would need that much more memory than a short one. */
const GARBAGE_BYTES_MAX = 16 * MIB;

const MERGE_THREAD_SHARE_BYTES = 128 * MIB;
const LONG_MERGES_SHARE_BYTES = 1024 * MIB;

/** @param heapBytes - The limit of the thread's heap. Exhausting it ends the process, so text keys get little of it. */
export function memorySharesOf(
  { limitBytes, processCount }: ContainerMemory,
  heapBytes: number,
): MemoryShares {
  // Where several processes meet, one has the server's thread, which gets a share like theirs.
  const shareBytes = limitBytes / (processCount > 1 ? processCount + 1 : 1);
  const partBytes = Math.max(PART_BYTES_MIN, Math.floor(shareBytes / 16));
  return {
    cacheBytes: Math.min(CACHE_BYTES_MAX, partBytes),
    textHeapBytesMax: Math.min(TEXT_HEAP_BYTES_MAX, Math.floor(heapBytes / 128)),
    memtableBytes: Math.min(partBytes, Math.max(MEMTABLES_BYTES, Math.floor(partBytes / 2))),
    waitingBytes: Math.min(WAITING_BYTES_MAX, Math.floor(limitBytes / 2)),
    garbageBytes: Math.min(GARBAGE_BYTES_MAX, Math.floor(1.5 * partBytes)),
    hasMergeThread: shareBytes >= MERGE_THREAD_SHARE_BYTES,
    hasLongMergesInTurn: shareBytes < LONG_MERGES_SHARE_BYTES,
  };
}
