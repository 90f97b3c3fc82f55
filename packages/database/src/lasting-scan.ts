/* Scans of a database. After a rejoin, a scan continues after its last item, at the same point in time. */
import { copyBytes } from "@holdfast/environment/internal";
import {
  type Dataset,
  type Entry,
  isWaiting,
  itemsOf,
  ownEntryOf,
  ResumableScan,
  type DatasetScanOptions as ScanOptions,
  ScanExpiredError,
  type ScanWays,
  type Snapshot,
  spareMoment,
} from "@holdfast/item-store/internal";
import { NoRestError } from "@holdfast/member";
import { type Lasting, restingPages, type BoundHandle, type Work } from "@holdfast/volume-node/light";
import { equalBytes } from "@holdfast/wire-format/internal";
import { steps } from "./dropped.ts";
import type { Scope } from "./scope.ts";

type Pages = AsyncGenerator<readonly Entry[], void, void>;

/** The two strategies for a scan: all items in one pass, or page by page. The values are borrowed views, not copies. */
export function lastingWays(
  scope: Scope | undefined,
  dataset: Lasting<Dataset>,
  options: ScanOptions,
): ScanWays {
  const scan = new ResumableScan(options, "lent");
  return {
    tryAll() {
      scope?.check();
      const { now } = dataset;
      const attempt = now && scan.tryAll(now.value);
      if (now === undefined || !isWaiting(attempt)) return attempt;
      // After a rejoin the single pass is abandoned, and the scan restarts page by page.
      const wait: Work<Dataset, typeof attempt> = (_, membership) =>
        membership === now.membership ? attempt : Promise.resolve(undefined);
      return dataset.repeat(wait, options.signal, scope);
    },
    pages() {
      if (dataset.now?.membership.volume.isReadOnly === false)
        return dataset.resume((items) => scan.pages(items), options.signal, scope);
      const begin = (): Pages => pagesAtRestOrNot(dataset, scan, options.signal);
      return scope === undefined ? begin() : steps(scope, begin);
    },
  };
}

async function* pagesAtRestOrNot(
  dataset: Lasting<Dataset>,
  scan: ResumableScan,
  signal: AbortSignal | undefined,
): Pages {
  const begun = await dataset.repeat(async (value, membership) => {
    if (!membership.volume.isReadOnly) return undefined;
    const pages = pagesAtRest(dataset, { value, membership }, scan);
    return { pages, first: await pages.next() };
  }, signal);
  if (begun === undefined) return yield* dataset.resume((items) => scan.pages(items), signal);
  try {
    if (begun.first.done !== true) yield begun.first.value;
    yield* begun.pages;
  } finally {
    await begun.pages.return();
  }
}

/**
 * Scans a volume at rest. Only the opening on which the scan began can read its snapshot, so the scan keeps that
 * opening alive while other calls move on to a newer one.
 */
async function* pagesAtRest(
  dataset: Lasting<Dataset>,
  own: BoundHandle<Dataset>,
  scan: ResumableScan,
): Pages {
  const release = own.membership.keep();
  let latest = own.membership;
  try {
    yield* restingPages({
      pages: scan.pages(own.value),
      async confirm() {
        if (latest.isOver) throw new NoRestError();
        await latest.volume.statfs();
      },
      async spare() {
        latest.outdateIfResting();
        const { value, membership } = await dataset.current(undefined);
        latest = membership;
        return membership.volume.isReadOnly
          ? undefined
          : await spareMoment({ resting: own.value, member: value });
      },
    });
  } catch (error) {
    // Forces a reopening, because a `count` that retries needs the volume's newer state.
    if (error instanceof ScanExpiredError) own.membership.outdateIfResting();
    throw error;
  } finally {
    await release();
  }
}

/** A scan of a snapshot, which must be the same one under each membership. */
export function lastingPastScan(
  scope: Scope,
  snapshot: Lasting<Snapshot>,
  options: ScanOptions,
): AsyncGenerator<Entry, void, void> {
  const bound = (options.reverse ?? options.isReverse) === true ? "to" : "from";
  let missingCount = options.limit ?? Infinity;
  let last: Uint8Array | undefined;
  async function* rest(items: Snapshot): Pages {
    // Bounds are inclusive, so the resumed scan repeats the last key, unless that item has expired meanwhile.
    const left = last === undefined ? options : { ...options, [bound]: last, limit: missingCount + 1 };
    for await (const all of items.pages(left)) {
      const isAgain = last !== undefined && all[0] !== undefined && equalBytes(all[0].key, last);
      const page = all.slice(isAgain ? 1 : 0).slice(0, missingCount);
      const key = page.at(-1)?.key;
      if (key === undefined) continue;
      last = copyBytes(key);
      missingCount -= page.length;
      yield page;
    }
  }
  return entriesOf(snapshot.resume(rest, options.signal, scope));
}

/** Flattens pages into items, and gives each value its own memory. */
export function entriesOf(pages: Pages): AsyncGenerator<Entry, void, void> {
  return itemsOf(pages, ownEntryOf);
}
