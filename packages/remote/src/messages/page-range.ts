/* The range of a scan, as it travels to a member. */
import { ownBytes } from "@holdfast/environment/internal";
import { type DatasetScanOptions as ScanOptions, type Entry } from "@holdfast/item-store/internal";
import { equalBytes } from "@holdfast/wire-format/internal";
import { checkItem } from "../check-item.ts";
import type { PageRange } from "./item-messages.ts";

/** Begins a scan. */
export type Pages = (scan: ScanOptions) => AsyncIterable<readonly Entry[]>;

type Bound = "from" | "to" | "prefix";

/** The greatest limit that a request can carry, and more than any volume has. */
const ITEMS_MAX = 0xffff_fffe;

/** The range that the checked options of a scan ask for. */
export function firstRange(scan: ScanOptions): PageRange {
  const { limit = ITEMS_MAX, reverse: isReverse = false } = scan;
  const [from, to, prefix] = (["from", "to", "prefix"] as const).map((bound) =>
    scan[bound] === undefined ? undefined : ownBytes(bound, scan[bound]),
  );
  if (prefix !== undefined && prefix.length > 0) checkItem(prefix, undefined);
  return { from, to, prefix, after: undefined, limit: Math.min(limit, ITEMS_MAX), isReverse };
}

/** The bounds that are given, as the options of a scan. */
export function boundsOf({
  from,
  to,
  prefix,
}: Partial<Pick<PageRange, Bound>>): Partial<Record<Bound, Uint8Array>> {
  return { ...(from && { from }), ...(to && { to }), ...(prefix && { prefix }) };
}

/** The options of the scan that a range asks for. */
export function scanOf({ from, to, prefix, after, limit, isReverse }: PageRange): ScanOptions {
  return {
    ...boundsOf({ from, to, prefix }),
    ...(after && (isReverse ? { to: after } : { from: after })),
    // Bounds include their key, so `after` may come again.
    limit: limit >= ITEMS_MAX ? Infinity : limit + (after === undefined ? 0 : 1),
    reverse: isReverse,
  };
}

/** The items of a range, from one scan. No page is empty. */
export async function* pagesIn(pages: Pages, range: PageRange): AsyncGenerator<readonly Entry[], void, void> {
  const { after, limit } = range;
  let missing = limit;
  for await (const page of pages(scanOf(range))) {
    const [first] = page;
    const start = after !== undefined && first !== undefined && equalBytes(first.key, after) ? 1 : 0;
    const fresh = page.slice(start, start + missing);
    missing -= fresh.length;
    if (fresh.length > 0) yield fresh;
  }
}
