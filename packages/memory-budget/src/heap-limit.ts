/* The limits that follow from the size of this thread's JavaScript heap. They are derived once, and nothing looks at what the heap holds. */
import { getHeapStatistics } from "node:v8";
import { containerMemory } from "@holdfast/block-device/internal";
import { MIB } from "@holdfast/environment/internal";
import { type PendingCalls, pendingCalls as calls, WEIGHT_BYTES } from "@holdfast/item-store/internal";

/** V8's limit includes up to 96 MiB for young objects, and Holdfast needs about 50 MiB for itself. */
const RESERVED_BYTES = 150 * MIB;

/** In a small container, young objects get far less of the heap. */
const ROOM_BYTES_MIN = 32 * MIB;

/** Bun's heap grows until the system ends the process, so half of the memory stands for its limit. */
export const HEAP_LIMIT_BYTES: number =
  "bun" in process.versions
    ? Math.floor(containerMemory().usableBytes / 2)
    : getHeapStatistics().heap_size_limit;

/** The part of the heap that pending calls, or a server's tables, may take. */
export const HEAP_ROOM_BYTES: number = Math.max(ROOM_BYTES_MIN, HEAP_LIMIT_BYTES - RESERVED_BYTES);

/** The pending calls of this thread, with their limit. */
export const pendingCalls: PendingCalls = Object.assign(calls, {
  limit: Math.floor(HEAP_ROOM_BYTES / WEIGHT_BYTES),
});

/**
 * How many reads of one database may run at once, and how many commits, since a call that runs takes five times the heap of one that waits.
 * Commits need more turns, because they keep theirs while they wait for a transaction's keys.
 */
export const RUNNING_CALLS_MAX: { readonly reads: number; readonly commits: number } = {
  reads: Math.ceil(HEAP_LIMIT_BYTES / (2 * MIB)),
  commits: Math.ceil(HEAP_LIMIT_BYTES / (MIB / 2)),
};
