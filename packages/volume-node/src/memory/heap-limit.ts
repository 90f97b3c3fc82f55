import { getHeapStatistics } from "node:v8";

/** The size at which this thread's JavaScript heap is exhausted. Bun has no such limit. */
export function heapLimitBytes(): number {
  return "bun" in process.versions ? Infinity : getHeapStatistics().heap_size_limit;
}
