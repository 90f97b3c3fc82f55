/* The caches of all volumes of a thread share one budget, unless a volume is given its own. */
import { getHeapStatistics } from "node:v8";
import { usableMemoryBytes } from "@holdfast/block-device";
import { type CacheLimits, CachePool } from "@holdfast/item-store/internal";
import { repeatTogether } from "@holdfast/platform-node/internal";
import { defaultCacheBytes, textHeapBytesIn } from "./cache-size.ts";

let pool: CachePool | undefined;

/** The limits of one member's caches. */
export function cacheLimitsFor(cacheBytes: number | undefined): CacheLimits {
  const textHeapBytesMax = textHeapBytesIn(getHeapStatistics().heap_size_limit);
  if (cacheBytes !== undefined) return { cacheBytes, textHeapBytesMax };
  pool ??= new CachePool({ cacheBytes: defaultCacheBytes(usableMemoryBytes()), textHeapBytesMax }, (review) =>
    repeatTogether(1000, review),
  );
  return { cachePool: pool };
}
