/*
 * Scans the unexpired items of a store whose rows never change: a snapshot, or a volume at rest. Expiry is judged by
 * the time at which the scan began.
 */
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import { hasEnded, type Lifetimes } from "../lifetimes/lifetimes.ts";
import type { ScanItem } from "../types/items.ts";
import { hasUserKey } from "../keys/user-key.ts";
import { rest } from "../keys/key-ranges.ts";
import type { Scan } from "../scans/scan.ts";
import type { ReadOnlyItemStore } from "./stores.ts";

/** The page size of a short scan after it has had to skip expired items. */
const SKIPPING_PAGE_ITEMS = 64;

/** Like `ItemStore.scanLiving`, from the plain scan of a store. */
export async function* unchangingPages(
  { store, lifetimes }: { readonly store: Pick<ReadOnlyItemStore, "scan">; readonly lifetimes: Lifetimes },
  { range, limit = Infinity, isReverse, signal, onKeyless }: Omit<Scan, "isLiving">,
): AsyncGenerator<readonly ScanItem[]> {
  const ends = { nowMs: lifetimes.nowMs, owners: new Set<bigint>() };
  const judged = new Set<bigint>();
  const livingOf = async (page: readonly ScanItem[]): Promise<readonly ScanItem[]> => {
    const owners = new Set<bigint>();
    for (const { value } of page) {
      const owner = hasLifetime(value) ? readLifetime(value).owner : undefined;
      if (owner !== undefined && !judged.has(owner)) owners.add(owner);
    }
    for (const owner of (await lifetimes.ends(owners, signal)).owners) ends.owners.add(owner);
    for (const owner of owners) judged.add(owner);
    return page.filter(({ key, value }) => {
      if (hasUserKey(key)) return !hasLifetime(value) || !hasEnded(readLifetime(value), ends);
      onKeyless?.(value.length);
      return false;
    });
  };
  let missing = limit;
  let left = limit > 0 ? range : undefined;
  // The store counts expired items against the limit. If too few items remain, a second pass continues without a limit.
  for (const reach of [{ limit }, { limit: Infinity, pageItemsMax: Math.max(limit, SKIPPING_PAGE_ITEMS) }]) {
    if (left === undefined) return;
    const asked = left;
    let fetchedCount = 0;
    for await (const page of store.scan(asked, { ...reach, isReverse, signal })) {
      const items = (await livingOf(page)).slice(0, missing);
      fetchedCount += page.length;
      missing -= items.length;
      // Computed before the page is yielded: the consumer may change its keys.
      left = rest(asked, page.at(-1)?.key, isReverse);
      if (items.length > 0) yield items;
      if (missing === 0) return;
    }
    if (fetchedCount < reach.limit) return;
  }
}
