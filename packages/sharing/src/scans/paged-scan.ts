/*
 * A scan: the items of a range as of one moment, page by page (docs/internals/protocols/scans.md).
 *
 * The READ locks of the range are held together, for as long as the capture takes (W6). A scan with a small limit first tries with the
 * locks at its beginning only. No lock is held while a page is read or consumed, so a slow scan stops no writer.
 *
 * Nothing is given to the caller until the first page is known to be valid. Up to then the scan may start over. A scan that ends with
 * its first page needs nothing else; a longer one has its segments protected from reuse (W8), and never changes its read view (W7).
 */
import { type Cancel, defer } from "@holdfast/environment/internal";
import type { KeyRange } from "@holdfast/wire-format";
import {
  type HeldLocks,
  leadingKeys,
  OperateOutcome,
  ReadView,
  releaseAll,
  rest,
  runOf,
  type Scan,
  SCAN_PAGE_ITEMS_MAX,
  type ScanItem,
  Walk,
} from "@holdfast/item-store/internal";
import type { Call, Route } from "../routing/router.ts";
import type { Spans } from "../routing/spans.ts";
import { ReadViewTaker } from "./read-view-taker.ts";
import type { CaptureSources } from "./followed-read-view.ts";

const NO_LOCKS: Call["wanted"] = new Map();

/** The dependencies of a scan. */
export interface ScanSources extends CaptureSources {
  readonly spans: Spans;
  /** Takes the locks of a call, or has the server execute it. */
  route(call: Call): Route | Promise<Route>;
  /** The locks of a call, if all are cached. */
  tryRoute(call: Call): HeldLocks | undefined;
}

/** The first page of a scan, and the means to continue the scan. */
export interface FirstPage {
  readonly items: readonly ScanItem[];
  /** The iterator over the rest of the scan. Undefined if the scan has no further item. */
  readonly walk?: Walk;
  /** Lets the server reuse the blocks of the segments that the rest of the scan reads. */
  readonly release?: Cancel;
}

/** Pages of the items of a scan, in order. */
export async function* scanPages(sources: ScanSources, scan: Scan): AsyncGenerator<readonly ScanItem[]> {
  const { limit = Infinity, pageItemsMax = Infinity } = scan;
  const { items, walk, release } = await (scan.readView === undefined
    ? firstPage(sources, scan, "lasting")
    : adopted(sources, scan, scan.readView));
  using _ = defer(() => release?.());
  scan.onMoment?.(walk?.readView);
  const missing = limit - items.length;
  // A scan that the server executed arrives as one page, which is split here to the caller's page size.
  if (items.length > pageItemsMax)
    for (let from = 0; from < items.length; from += pageItemsMax) {
      sources.check();
      yield items.slice(from, from + pageItemsMax);
    }
  else if (items.length > 0) yield items;
  if (walk !== undefined) yield* walk.pages(missing, pageItemsMax);
}

/**
 * All rows of a range, each page as of its own read view. It is meant for maintenance that frees space, and so must not
 * keep segments from being reused.
 */
export async function* stepwisePages(
  sources: ScanSources,
  range: KeyRange,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly ScanItem[]> {
  for (let left: KeyRange | undefined = range; left !== undefined;) {
    const scan: Scan = { range: left, isReverse: false, isLiving: false, signal };
    const { items, walk } = await firstPage(sources, scan, "single");
    left = walk && rest(left, items.at(-1)?.key, false);
    if (items.length > 0) yield items;
  }
}

/**
 * Begins a scan, and reads its first page.
 *
 * @param use - "single": the caller reads no further page from the same read view.
 */
export async function firstPage(
  sources: ScanSources,
  scan: Scan,
  use: "lasting" | "single",
): Promise<FirstPage> {
  const { range, signal, limit = Infinity, pageItemsMax = Infinity } = scan;
  const { first, last } = runOf(range);
  const allCount = last - first + 1;
  if (allCount === 0 || limit === 0) return { items: [] };
  const itemsMax = Math.min(limit, pageItemsMax, scan.expectedItems ?? Infinity, SCAN_PAGE_ITEMS_MAX);
  const taker = new ReadViewTaker(sources, signal);
  const isWhole = sources.follower.following?.overlay.wholeOf(range.start) !== undefined;
  let lockCount =
    limit <= itemsMax && allCount > 1 && !isWhole ? sources.spans.widened(scan, 0, 1) : allCount;
  let singleCount = 1;
  let mayFollow = true;
  let hasLostSegment = false;
  for (;;) {
    sources.check();
    const reach = leadingKeys(scan, lockCount);
    const followed = taker.follow([reach]);
    let readView = followed && (await followed);
    if (readView === undefined) {
      const { held, result } = await sources.route({ ...callOf(scan, reach, lockCount), mayFollow });
      if (result?.outcome === OperateOutcome.declined) {
        mayFollow = false;
        continue;
      }
      if (held === undefined) return { items: result.items.filter(isItem) };
      using _ = defer(() => releaseAll(held));
      readView = await taker.take([reach]);
    }
    // The captured read view is used only if the lease is still valid after the capture (W5). The view is
    // immutable, so a later pause of the process does no harm.
    if (!sources.ports.lease.isValid) {
      await sources.ports.lease.valid(signal);
      continue;
    }
    try {
      const walk = new Walk(readView, reach, scan);
      let items = await walk.next(itemsMax);
      // A caller of a single page goes on behind the last item, so it would meet the same deleted rows for ever. Another
      // may be able to finish without sparing its segments, and tries that until it has lost one.
      if (use === "single" || !hasLostSegment)
        while (items.length === 0 && !walk.isOver) items = await walk.next(itemsMax);
      const hasAllLocks = lockCount >= allCount;
      if (items.length >= limit || (hasAllLocks && walk.isOver)) {
        if (await taker.isExact(readView)) return { items };
      } else if (!walk.isOver && !hasAllLocks) lockCount = allCount;
      else if (!hasAllLocks) {
        // The scan has too few items and must lock more ranges, so it first fetches spans (locks over many ranges). It
        // skips that the first time if it has found any items: with dense keys, the next lock range has the rest.
        if (items.length === 0 || singleCount > 1) await sources.spans.prefetch(range, signal);
        lockCount = sources.spans.widened(scan, lockCount, singleCount);
        singleCount *= 2;
      } else if (use === "single") return { items, walk };
      else if (!scan.isLiving || taker.knowsOwners(readView, range)) {
        const release = await taker.spare(readView, range, scan.callerLine?.());
        if (release !== undefined) return { items, walk, release };
      }
    } catch (error) {
      await taker.after(error, readView);
      hasLostSegment = true;
    }
  }
}

/**
 * Resumes a scan after a rejoin. Its segments are protected anew, because the server forgot them with the former
 * member. If one was reused meanwhile, the scan fails (W7).
 */
async function adopted(sources: ScanSources, scan: Scan, former: ReadView): Promise<FirstPage> {
  const readView = new ReadView(sources, former, scan.signal);
  const { release } = await sources.spared.hold(readView, scan.range, scan.signal, scan.callerLine?.());
  return { items: [], walk: new Walk(readView, scan.range, scan), release };
}

/**
 * Builds the routing request for a scan. It either takes the locks of `reach`, the part of the scan's range to be read
 * now, or has the server execute the scan.
 */
export function callOf(
  {
    range,
    limit = Infinity,
    isReverse,
    isLiving = true,
    signal,
  }: Pick<Scan, "range" | "isReverse"> & Partial<Scan>,
  reach: KeyRange,
  lockCount: number,
): Call {
  const scan = {
    start: range.start,
    end: range.end,
    // The server is asked for one item more than fits into its answer, so that it declines a longer range rather than
    // truncates it.
    limit: Math.min(limit, SCAN_PAGE_ITEMS_MAX + 1),
    isReverse,
    isLiving,
    lockCount,
  };
  return { wanted: NO_LOCKS, scanned: [reach], shipment: { reads: [], writes: [], scan }, signal };
}

function isItem(item: { readonly value?: Uint8Array | undefined }): item is ScanItem {
  return item.value !== undefined;
}
