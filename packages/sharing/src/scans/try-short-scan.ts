/*
 * The fast path for short scans. It captures a read view from the feed or under cached locks, and reads it in one pass that waits only
 * for uncached blocks.
 *
 * It is only an attempt. It gives all items of the scan or none, and in the second case the caller falls back to a paged scan, at a
 * later moment.
 */
import type { KeyRange } from "@holdfast/wire-format";
import {
  leadingKeys,
  ReadView,
  releaseAll,
  runOf,
  SCAN_PAGE_ITEMS_MAX,
  type ScanAttempt,
  ShortPass,
  type ShortScan,
} from "@holdfast/item-store/internal";
import { tryFollowedReadView } from "./followed-read-view.ts";
import { callOf, type ScanSources } from "./paged-scan.ts";

/** A scan without a small limit leaves the fast path after this many rows, and a count after a page. The paged scan then reads them again. */
const TRIAL_ROWS_MAX = 64;

/** Tries to read all items of a scan in one pass. The range must not be empty. */
export function tryShortScan(sources: ScanSources, scan: ShortScan): ScanAttempt {
  const { range, limit, isReverse, expectedItems = Infinity } = scan;
  const { first, last } = runOf(range);
  const isLimited = limit <= Math.min(expectedItems, SCAN_PAGE_ITEMS_MAX);
  if (limit === 0 || (!isLimited && last > first)) return undefined;
  const lock = sources.ranges.at(range.start, isReverse ? last : first);
  const isFollowed = sources.follower.near(lock) !== undefined;
  const whole =
    isFollowed && last > first ? sources.follower.following?.overlay.wholeOf(range.start) : undefined;
  const followedCount = whole === undefined ? 1 : last - first + 1;
  const lockCount = isFollowed || last === first ? followedCount : sources.spans.widened(scan, 0, 1);
  const hasAllKeys = lockCount > last - first;
  const reach = hasAllKeys ? range : leadingKeys(scan, lockCount);
  const readView = isFollowed
    ? tryFollowedReadView(sources, whole ?? lock, reach)
    : tryLockedReadView(sources, { scan, reach, lockCount });
  if (readView === undefined) return undefined;
  const trialRows = scan.values === "counted" ? SCAN_PAGE_ITEMS_MAX : TRIAL_ROWS_MAX;
  const pass = new ShortPass(readView, readView.cursor(reach, isReverse, scan.values), {
    limit,
    rowsMax: isLimited ? limit + TRIAL_ROWS_MAX : Math.min(expectedItems, trialRows),
    values: scan.values,
    hasAllKeys,
  });
  return pass.run();
}

function tryLockedReadView(
  sources: ScanSources,
  {
    scan,
    reach,
    lockCount,
  }: { readonly scan: ShortScan; readonly reach: KeyRange; readonly lockCount: number },
): ReadView | undefined {
  const hold = sources.spans.tryHoldOne(reach);
  const held = hold === undefined ? sources.tryRoute(callOf(scan, reach, lockCount)) : undefined;
  if (hold === undefined && held === undefined) return undefined;
  try {
    const nowMs = sources.follower.following?.sharedSight?.nowMs ?? sources.ports.clock.wallMs();
    if (sources.deadlines.overdueIn([reach], nowMs) !== undefined) return undefined;
    const readView = new ReadView(sources, { nowMs, census: undefined }, undefined);
    // The captured read view is valid only if the lease still runs after the capture, since the cached locks might
    // otherwise have been given to another member (W5).
    return sources.ports.lease.isValid ? readView : undefined;
  } finally {
    hold?.release();
    if (held !== undefined) releaseAll(held);
  }
}
