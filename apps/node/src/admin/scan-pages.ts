/*
 * A scan through a socket. Each request names the last key of the page before, so the member keeps nothing between pages.
 */
import { copyBytes, ownBytes } from "@holdfast/environment";
import { type Entry, scanOptionsOf } from "@holdfast/item-store";
import type { AccessScan } from "../access.ts";
import { checkItem } from "../check-item.ts";
import type { AdminPage, PageRange } from "./admin-protocol.ts";

/** After how much a page ends. */
export interface PageSize {
  readonly itemsMax: number;
  readonly bytesMax: number;
}

/** The greatest limit that a request can carry, and more than any volume has. */
const ITEMS_MAX = 0xffff_fffe;

/** The first page of the scan that the argument `name` asks for. */
export function firstRange(name: string, given: AccessScan): PageRange {
  const scan = scanOptionsOf(given, name);
  const { limit = ITEMS_MAX, isReverse = false } = scan;
  const [from, to, prefix] = (["from", "to", "prefix"] as const).map((bound) =>
    scan[bound] === undefined ? undefined : ownBytes(bound, scan[bound]),
  );
  for (const bound of [from, to]) if (bound !== undefined) checkItem(bound, undefined);
  if (prefix !== undefined && prefix.length > 0) checkItem(prefix, undefined);
  return { from, to, prefix, after: undefined, limit: Math.min(limit, ITEMS_MAX), isReverse };
}

/** The client's side: asks for each page when the one before has been taken. */
export async function* askPages(
  first: () => PageRange,
  ask: (range: PageRange) => Promise<AdminPage>,
): AsyncGenerator<readonly Entry[], void, void> {
  for (let range = first(); range.limit > 0;) {
    const { entries, isLast } = await ask(range);
    const last = entries.at(-1)?.key;
    if (last === undefined) return;
    // The entries are the consumer's from the yield on.
    range = { ...range, after: copyBytes(last), limit: range.limit - entries.length };
    yield entries;
    if (isLast) return;
  }
}

/** The member's side: gathers entries until the page is full. */
export async function readPage(
  pages: (scan: AccessScan) => AsyncIterable<readonly Entry[]>,
  { from, to, prefix, after, limit, isReverse }: PageRange,
  { itemsMax, bytesMax }: PageSize,
): Promise<AdminPage> {
  const entries: Entry[] = [];
  let bytes = 0;
  const scan = {
    ...(from && { from }),
    ...(to && { to }),
    ...(after && (isReverse ? { to: after } : { from: after })),
    ...(prefix && { prefix }),
    // The entry that the page before ended with comes again and is dropped.
    limit: Math.min(limit, itemsMax) + (after === undefined ? 0 : 1),
    isReverse,
  };
  for await (const part of pages(scan)) {
    for (const entry of part) {
      if (entries.length === 0 && after !== undefined && Buffer.compare(entry.key, after) === 0) continue;
      bytes += entry.key.length + entry.value.length;
      entries.push(entry);
      // Without the entry of the page before, deleted meanwhile, there would be one too many.
      if (entries.length === limit) return { entries, isLast: true };
      if (entries.length === itemsMax || bytes >= bytesMax) return { entries, isLast: false };
    }
  }
  return { entries, isLast: true };
}
