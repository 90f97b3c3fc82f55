/* Counts datasets, stores and caches: the part of an overview whose cost grows with the volume. */
import { hasCode } from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import type { Member } from "@holdfast/member";
import { readCursorName } from "@holdfast/text";
import { INVENTORY_ROWS_MAX } from "@holdfast/volume/internal";
import type { CacheOverview, Holdings } from "./overview.ts";

/** Gets the counts from the server. No origin is contacted. */
export async function countHoldings(member: Member): Promise<Holdings> {
  const [inventory, all] = await Promise.all([member.monitoring.inventory(), member.objectStores()]);
  const stores = all.toSorted((a, b) => b.usedBytes - a.usedBytes);
  const caches: CacheOverview[] = [];
  for (const { name } of stores.filter(({ isCache }) => isCache).slice(0, INVENTORY_ROWS_MAX)) {
    try {
      const cache = await member.objects(name, { create: false, fetch: false });
      const {
        origin: _origin,
        maxAgeMs: _maxAgeMs,
        troubles: _troubles,
        ...counts
      } = await cache.cacheStatus();
      caches.push({ name, ...counts });
    } catch (error) {
      // The cache was dropped meanwhile.
      if (!hasCode(error, "ERR_HOLDFAST_OBJECT_STORE_UNKNOWN")) throw error;
    }
  }
  return {
    ...inventory,
    marks: inventory.marks.map((mark) =>
      mark.job === undefined ? mark : { ...mark, ...readCursorName(mark.job) },
    ),
    timeMs: wallClockMs(),
    stores: stores.slice(0, INVENTORY_ROWS_MAX).map(({ name, usedBytes }) => ({ name, usedBytes })),
    storesCount: stores.length,
    caches,
  };
}
