/* Walks a snapshot or its changes page by page. After a stale segment the walk resumes after its last key, in a newer manifest. */
import { type PositionedCursor, StaleSegmentError } from "@holdfast/segment";
import type { KeyRange } from "@holdfast/wire-format";
import type { SkippedDamage } from "../damage/skipped-damage.ts";
import { Page, SCAN_PAGE_BYTES_MAX, SCAN_PAGE_ITEMS_MAX } from "../reading/page.ts";
import type { ScanItem } from "../types/items.ts";
import { rest } from "../keys/key-ranges.ts";
import type { ScanOptions } from "../scans/scan.ts";
import type { CheckedView, Reading } from "./reading.ts";

/** Items in the order of the walk. */
export interface PastPage {
  readonly page: Page;
  /** The indexes of the items that stand for deletions. */
  readonly deleted: Set<number>;
}

/** The pages of a range; none is empty. */
export async function* pastPages(
  reading: Pick<Reading, "sources" | "attempt" | "pause">,
  range: KeyRange,
  {
    isReverse = false,
    limit = Infinity,
    signal,
    skips,
  }: ScanOptions & { readonly skips?: SkippedDamage | undefined } = {},
): AsyncGenerator<PastPage, void, void> {
  const { items, pace } = reading.sources;
  const pause = (): Promise<void> => reading.pause(signal);
  let [left, missing] = [range, limit];
  let cursor: PositionedCursor | undefined;
  const read = async ({ view, from, to }: CheckedView): Promise<PastPage> => {
    const countMax = Math.min(missing, SCAN_PAGE_ITEMS_MAX);
    const found = { page: new Page(countMax), deleted: new Set<number>() };
    cursor ??= items.cursor(view, { range: left, from, to, isReverse, pause, skips });
    try {
      await fill(found, cursor, { countMax, skips });
    } catch (error) {
      cursor = undefined;
      // One page of sparse changes can span many segments. The items read before a stale segment are kept, so that
      // constant merging cannot starve the walk.
      if (!(error instanceof StaleSegmentError) || found.page.items.length === 0) throw error;
    }
    return found;
  };
  for (;;) {
    const found = await reading.attempt(read, signal).catch((error: unknown) => {
      if (skips?.admit(error) !== true) throw error;
    });
    if (found === undefined) continue;
    const { page } = found;
    missing -= page.items.length;
    // Computed before the page is yielded: the consumer may change its keys.
    const behind = rest(left, page.items.at(-1)?.key, isReverse);
    if (pace.isDueAfter(page)) await pause();
    if (page.items.length > 0) yield found;
    if (page.isLast || missing === 0 || behind === undefined) return;
    left = behind;
  }
}

/** The items of pages without deletions. */
export async function* itemsOf(pages: AsyncIterable<PastPage>): AsyncGenerator<readonly ScanItem[]> {
  for await (const { page } of pages) yield page.items;
}

async function fill(
  { page, deleted }: PastPage,
  cursor: PositionedCursor,
  { countMax, skips }: { readonly countMax: number; readonly skips: SkippedDamage | undefined },
): Promise<void> {
  while (page.items.length < countMax && page.sizeBytes < SCAN_PAGE_BYTES_MAX) {
    if (!(cursor.nextSync() ?? (await cursor.next()))) {
      page.isLast = true;
      return;
    }
    const { position } = cursor;
    if (skips?.hides(position) === true) continue;
    if (position.valueLength < 0) deleted.add(page.items.length);
    page.add(position.valueLength < 0 ? { ...position, valueLength: 0 } : position);
  }
}
