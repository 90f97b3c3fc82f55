/*
 * Scans of cached data wait for nothing. Without pauses a long one, or many short ones, would keep a member from answering its server.
 */

/** Bytes of pages between two turns of other events: a few milliseconds of work. */
const BYTES_PER_TURN = 1_048_576;

/** What an item and a page cost beside their bytes, counted as bytes. */
const ITEM_BYTES = 128;
const PAGE_BYTES = 2048;

/** Counts the work of all scans of a store. */
export class ScanPace {
  #workBytes = 0;

  /** Called once for each page; true when other events should have a turn. */
  isDueAfter(page: {
    readonly sizeBytes: number;
    readonly items: readonly unknown[];
    readonly omittedCount?: number;
  }): boolean {
    const rowCount = page.items.length + (page.omittedCount ?? 0);
    this.#workBytes += PAGE_BYTES + rowCount * ITEM_BYTES + page.sizeBytes;
    if (this.#workBytes < BYTES_PER_TURN) return false;
    this.#workBytes = 0;
    return true;
  }
}
