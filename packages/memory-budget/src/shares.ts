/*
 * The limits of a thread's uses of memory.
 *
 * They are fixed while memory is plentiful. While it is short, each limit is a fraction of the remaining memory, so that any number of
 * processes reduce their use without coordination.
 */
import type { ContainerMemory } from "@holdfast/block-device/internal";
import { MIB } from "@holdfast/environment/internal";

/** The limits of one thread that has members. */
export interface MemoryShares {
  readonly isShort: boolean;
  /** The total size of all caches that were opened without the option `cacheBytes`. */
  readonly cacheBytes: number;
  /** The part of the caches that text keys may take on the JavaScript heap. */
  readonly textHeapBytesMax: number;
  /** The total size of all memtables. Writers wait while it is exceeded. */
  readonly memtableBytes: number;
  /**
   * The total size of pending writes that the program has not awaited. Their values are in memory already, so waiting
   * would not help, and further writes are refused.
   */
  readonly waitingBytes: number;
  /** While memory is short, a garbage collection starts only after buffers and long strings have grown by at least this much. */
  readonly garbageBytes: number;
}

/** The upper limit of the default cache size. It holds the indexes of 400 million small items. */
const CACHE_BYTES_MAX = 1024 * MIB;

/**
 * The upper limit of the heap that cached text keys take: 150,000 usual keys. More would lengthen the pauses of the
 * garbage collector.
 */
const TEXT_HEAP_BYTES_MAX = 16 * MIB;

/**
 * The lower limit for caches, memtables and garbage. Less would leave no room for the indexes of a lookup, make tiny
 * segments, and free little with each garbage collection.
 */
const PART_BYTES_MIN = 4 * MIB;

/**
 * The lower limit for `waitingBytes`. A lower one would save little memory, and refuse the usual writes of a server's
 * concurrent requests.
 */
const WAITING_BYTES_MIN = 16 * MIB;

/** The upper limit for the total size of the writes that wait for the journal. */
const WAITING_BYTES_MAX = 1024 * MIB;

/** Writes are refused only when less memory than this is left. Storing the waiting writes takes a part of it for journals and merges. */
const REFUSING_BYTES = 128 * MIB;

/** @param heapBytes - The limit of the thread's heap. Exhausting it ends the process, so text keys get little of it. */
export function memorySharesOf({ usableBytes, leftBytes }: ContainerMemory, heapBytes: number): MemoryShares {
  const partBytes = Math.max(PART_BYTES_MIN, Math.floor(leftBytes / 32));
  return {
    isShort: leftBytes < Infinity,
    cacheBytes: Math.min(CACHE_BYTES_MAX, partBytes, Math.max(PART_BYTES_MIN, Math.floor(usableBytes / 16))),
    textHeapBytesMax: Math.min(TEXT_HEAP_BYTES_MAX, Math.floor(heapBytes / 128)),
    memtableBytes: partBytes,
    waitingBytes:
      leftBytes < REFUSING_BYTES ? Math.max(WAITING_BYTES_MIN, Math.floor(leftBytes / 2)) : WAITING_BYTES_MAX,
    garbageBytes: partBytes,
  };
}
