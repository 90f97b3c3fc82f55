/*
 * The fast path for short scans. It captures a read view from the feed or under cached locks, and reads it in one pass that waits only
 * for uncached blocks.
 *
 * It is only an attempt. It gives all items of the scan or none, and in the second case the caller falls back to a paged scan, at a
 * later moment.
 */
import {
  type ItemPosition,
  lifetimeAt,
  type PositionedCursor,
  StaleSegmentError,
  valueAt,
} from "@holdfast/segment/internal";
import type { KeyRange } from "@holdfast/wire-format";
import type { Entry } from "../types/items.ts";
import { entryWith } from "../lifetimes/stored-value.ts";
import { leadingKeys, runOf } from "../keys/lock-ranges.ts";
import {
  COUNTED,
  OMITTED_ROWS_MAX,
  Page,
  SCAN_PAGE_BYTES_MAX,
  SCAN_PAGE_ITEMS_MAX,
} from "../reading/page.ts";
import { releaseAll } from "../writing/submit.ts";
import { hasUserKeyAt, userKeyAt } from "../keys/user-key.ts";
import { tryFollowedReadView } from "./followed-read-view.ts";
import { ReadView } from "./read-view.ts";
import { callOf, type Scan, type ScanSources } from "./scan.ts";

/** A scan without a small limit leaves the fast path after this many rows, and a count after a page. The paged scan then reads them again. */
const TRIAL_ROWS_MAX = 64;

/** All items that users see; undefined if the scan must fall back to pages. */
type ShortScanResult = readonly Entry[] | undefined;

/** The result of a short scan. It is a promise only if the pass has to wait. */
export type ScanAttempt = ShortScanResult | Promise<ShortScanResult>;

/** The range and the options of a scan that is tried in one pass, without paging. */
export interface ShortScan extends Pick<Scan, "range" | "isReverse" | "expectedItems" | "values"> {
  readonly limit: number;
}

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
  const pass = new Pass(readView, readView.cursor(reach, isReverse, scan.values), {
    limit,
    rowsMax: isLimited ? limit + TRIAL_ROWS_MAX : Math.min(expectedItems, trialRows),
    values: scan.values,
    hasAllKeys,
  });
  return pass.run();
}

/** True if the result of a short scan is still a promise. */
export function isWaiting(attempt: ScanAttempt): attempt is Promise<ShortScanResult> {
  return attempt !== undefined && !Array.isArray(attempt);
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

interface PassOptions {
  readonly limit: number;
  /** The maximum number of rows to visit, including expired ones. */
  readonly rowsMax: number;
  readonly values: Scan["values"];
  /** True if the cursor covers the scan's whole range, and not only its first lock ranges. */
  readonly hasAllKeys: boolean;
}

class Pass {
  readonly #readView: ReadView;
  readonly #cursor: PositionedCursor;
  readonly #options: PassOptions;
  readonly #entries: Entry[] = [];
  #rowCount = 0;
  #deletionsCount = 0;
  #sizeBytes = 0;
  #copies: Page | undefined;

  constructor(readView: ReadView, cursor: PositionedCursor, options: PassOptions) {
    this.#readView = readView;
    this.#cursor = cursor;
    this.#options = options;
  }

  run(): ScanAttempt {
    const isWhole = this.#readFrom(this.#cursor.nextSync());
    return isWhole === undefined ? this.#runWithWaits() : this.#resultOf(isWhole);
  }

  async #runWithWaits(): Promise<ShortScanResult> {
    try {
      for (;;) {
        const isWhole = this.#readFrom(await this.#cursor.next());
        this.#readView.sources.check();
        if (isWhole !== undefined) return await this.#resultOf(isWhole);
      }
    } catch (error) {
      // After a stale segment, the short scan gives up. The paged scan then takes over, and fetches a newer manifest.
      if (error instanceof StaleSegmentError) return undefined;
      throw error;
    }
  }

  /**
   * Reads rows, starting with the result of one cursor step. Returns true if the scan is complete, false if it must
   * fall back, and undefined if a block must be loaded.
   */
  #readFrom(firstStep: boolean | undefined): boolean | undefined {
    const { limit, hasAllKeys } = this.#options;
    for (let hasRow = firstStep; hasRow !== undefined; hasRow = this.#cursor.nextSync()) {
      if (!hasRow) return hasAllKeys;
      if (!this.#take(this.#cursor.position)) return false;
      if (this.#entries.length === limit) return true;
    }
    return undefined;
  }

  /** Adds a row to the result, unless it is deleted or has expired. Returns false if the row forces a fallback to the paged scan. */
  #take(position: ItemPosition): boolean {
    const { limit, rowsMax, values } = this.#options;
    if (position.valueLength < 0) return (this.#deletionsCount += 1) < OMITTED_ROWS_MAX;
    this.#rowCount += 1;
    if (this.#rowCount > rowsMax || this.#sizeBytes >= SCAN_PAGE_BYTES_MAX) return false;
    const lifetime = lifetimeAt(position);
    // The paged scan handles two kinds of rows: an ephemeral item, since only the server knows whether its owner lives,
    // and an item without a user key, which must be reported.
    if (lifetime?.owner !== undefined || !hasUserKeyAt(position)) return false;
    this.#sizeBytes += position.valueLength;
    if (lifetime !== undefined && this.#readView.isAlive(lifetime) !== true) return true;
    // The item at the limit keeps its key, which tells the caller how far the scan has read.
    if (values === "counted" && this.#entries.length + 1 < limit) {
      this.#entries.push(COUNTED);
      return true;
    }
    const key = userKeyAt(position);
    const lent =
      (values ?? "copied") !== "copied" && position.isLasting === true ? valueAt(position) : undefined;
    const value = lent ?? (this.#copies ??= new Page(Math.min(limit, rowsMax))).copyValue(position);
    this.#entries.push(lifetime === undefined ? { key, value } : entryWith(key, value));
    this.#sizeBytes += key.length;
    return true;
  }

  #resultOf(isWhole: boolean): ScanAttempt {
    if (!isWhole) return undefined;
    const { pace, ports } = this.#readView.sources;
    const items = this.#entries;
    const isDue = pace.isDueAfter({
      items,
      sizeBytes: this.#sizeBytes,
      omittedCount: this.#deletionsCount + this.#rowCount - items.length,
    });
    return isDue ? ports.clock.yield().then(() => items) : items;
  }
}
