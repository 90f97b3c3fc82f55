/*
 * A scan over ranges of which some may be served. The walk of scan.ts stops at such a range, and continues behind it.
 *
 * The server answers with all requested items of the range or with none: two sources would be two moments (D5).
 */
import { lockRange } from "@holdfast/lock-protocol";
import { compareBytes, type KeyRange } from "@holdfast/wire-format";
import { type CachedRange, LOCK_PREFIX_BYTES } from "../lock-ranges.ts";
import type { ScanItem } from "../page.ts";
import type { StoreLocks } from "../ports.ts";
import { SCAN_PAGE_ITEMS_MAX, type ScanOptions, scanPages, type ScanSources } from "../scan.ts";
import { releaseAll } from "../submit.ts";
import type { Router } from "./router.ts";

/** Stops the walk at a served range. It never leaves this file. */
class ServedRange extends Error {
  readonly range: KeyRange;

  constructor(range: KeyRange) {
    super("the range is served");
    this.range = range;
  }
}

interface Scan {
  readonly sources: ScanSources;
  readonly router: Router;
  readonly range: KeyRange;
}

/** Pages of the items of `scan.range`, in order. `ranges` are its lock ranges in key order. */
export async function* routedPages(
  scan: Scan,
  ranges: readonly CachedRange[],
  options: ScanOptions,
): AsyncGenerator<readonly ScanItem[]> {
  let begun: KeyRange | undefined;
  const sources = politeSources(scan, () => begun);
  let [left, limit] = [ranges, options.limit ?? Infinity];
  while (left.length > 0 && limit > 0) {
    try {
      for await (const page of scanPages(sources, scan.range, left, { ...options, limit })) {
        limit -= page.length;
        begun = rangeOfPage(left, page);
        yield page;
      }
      return;
    } catch (error) {
      const index = error instanceof ServedRange ? left.findIndex(({ range }) => range === error.range) : -1;
      const served = left[index];
      if (served === undefined) throw error;
      for await (const page of servedPages(scan, served, { ...options, limit })) {
        limit -= page.length;
        yield page;
      }
      left = options.isReverse === true ? left.slice(0, index) : left.slice(index + 1);
    }
  }
}

/** @param begun - The range of the last page. The walk insists if it needs that lock again, so that no item comes twice. */
function politeSources(
  { sources, router, range: wanted }: Scan,
  begun: () => KeyRange | undefined,
): ScanSources {
  const { ports } = sources;
  const locks: StoreLocks = {
    tryAcquire: (range, mode) =>
      router.tryFor(lockRange(range), mode, () => {
        const { start, end } = within(wanted, range);
        return [start, end];
      }),
    async acquire(range, mode, signal) {
      if (range === begun()) return await ports.locks.acquire(range, mode, signal);
      const hold = await router.acquireUnlessServed(lockRange(range), mode, signal);
      if (hold === undefined) throw new ServedRange(range);
      return hold;
    },
  };
  return { ...sources, ports: { ...ports, locks } };
}

async function* servedPages(
  scan: Scan,
  served: CachedRange,
  options: ScanOptions & { readonly limit: number },
): AsyncGenerator<readonly ScanItem[]> {
  const { sources, router, range } = scan;
  const { isReverse = false, pageItemsMax = Infinity, signal } = options;
  // One item more than an answer takes, so that a longer range is declined rather than cut.
  const limit = Math.min(options.limit, SCAN_PAGE_ITEMS_MAX + 1);
  const shipment = { reads: [], writes: [], scan: { ...within(range, served.range), limit, isReverse } };
  const { held, result } = await router.route({ wanted: new Map([[served, "read"]]), shipment, signal });
  if (held !== undefined) {
    releaseAll(held);
    return yield* scanPages(
      politeSources(scan, () => served.range),
      range,
      [served],
      options,
    );
  }
  const items = result.items.flatMap(({ key, value }) => (value === undefined ? [] : [{ key, value }]));
  for (let from = 0; from < items.length; from += pageItemsMax) {
    sources.check();
    yield items.slice(from, from + pageItemsMax);
  }
}

function rangeOfPage(ranges: readonly CachedRange[], page: readonly ScanItem[]): KeyRange | undefined {
  return ranges[byteOf(page.at(-1)?.key) - byteOf(ranges[0]?.range.start)]?.range;
}

function byteOf(key: Uint8Array | undefined): number {
  return key?.[LOCK_PREFIX_BYTES - 1] ?? 0;
}

function within(a: KeyRange, b: KeyRange): KeyRange {
  return {
    start: compareBytes(a.start, b.start) > 0 ? a.start : b.start,
    end: compareBytes(a.end, b.end) < 0 ? a.end : b.end,
  };
}
