/* Reads all items of a short scan from a read view in one pass, or none. */
import {
  type ItemPosition,
  lifetimeAt,
  type PositionedCursor,
  StaleSegmentError,
  valueAt,
} from "@holdfast/segment/internal";
import type { Entry } from "../types/items.ts";
import { entryWith } from "../lifetimes/stored-value.ts";
import { COUNTED, OMITTED_ROWS_MAX, Page, SCAN_PAGE_BYTES_MAX } from "../reading/page.ts";
import { hasUserKeyAt, userKeyAt } from "../keys/user-key.ts";
import type { ReadView } from "./read-view.ts";
import type { Scan } from "./scan.ts";

/** All items that users see; undefined if the scan must fall back to pages. */
type ShortScanResult = readonly Entry[] | undefined;

/** The result of a short scan. It is a promise only if the pass has to wait. */
export type ScanAttempt = ShortScanResult | Promise<ShortScanResult>;

/** The range and the options of a scan that is tried in one pass, without paging. */
export interface ShortScan extends Pick<Scan, "range" | "isReverse" | "expectedItems" | "values"> {
  readonly limit: number;
}

/** True if the result of a short scan is still a promise. */
export function isWaiting(attempt: ScanAttempt): attempt is Promise<ShortScanResult> {
  return attempt !== undefined && !Array.isArray(attempt);
}

interface PassOptions {
  readonly limit: number;
  /** The maximum number of rows to visit, including expired ones. */
  readonly rowsMax: number;
  readonly values: Scan["values"];
  /** True if the cursor covers the scan's whole range, and not only its first lock ranges. */
  readonly hasAllKeys: boolean;
}

/** One pass over a cursor, which waits only for uncached blocks. */
export class ShortPass {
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
