/*
 * Scans of cached data wait for nothing. Without pauses a long one, or many short ones, would keep a member from answering its server.
 */

/** The bytes that scans read in one iteration of the event loop: a few milliseconds of work. */
const BYTES_PER_ITERATION = 1_048_576;

/** The fixed cost of an item and of a page, expressed in bytes. */
const ITEM_BYTES = 128;
const PAGE_BYTES = 2048;

/** Counts the work of all scans of a store. */
export class ScanPace {
  #workBytes = 0;

  /** Called once for each page; true when the scan should yield to the event loop. */
  isDueAfter(page: {
    readonly sizeBytes: number;
    readonly items: readonly unknown[];
    readonly omittedCount?: number;
  }): boolean {
    const rowCount = page.items.length + (page.omittedCount ?? 0);
    this.#workBytes += PAGE_BYTES + rowCount * ITEM_BYTES + page.sizeBytes;
    if (this.#workBytes < BYTES_PER_ITERATION) return false;
    this.#workBytes = 0;
    return true;
  }
}
