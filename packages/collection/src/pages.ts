/*
 * Turns reads in one direction into pages with the cursors of both neighbours.
 *
 * A backward cursor is a mark and the cursor of a place. Its page has the matches just before that place, in the usual
 * order. If they are too few, it is the first page instead. So a page is full, or it is the last.
 */
import { andThen, type MaybePromise } from "@holdfast/environment/internal";
import { cursorOf, type Order } from "./cursors.ts";
import type { CursorOptions, KeyedRecord, RecordPage } from "./types.ts";

/** A result, and its place in the order of its query. The place begins with the order's `base`. */
export interface Match<R> {
  readonly place: string;
  readonly result: R;
}

/** Some consecutive matches, in the direction in which they were read. */
export interface Matches<R> {
  readonly order: Order;
  readonly matches: readonly Match<R>[];
  /** True if more follow. There are then as many matches as were asked for. */
  readonly hasMore: boolean;
}

/** A read of `limit` matches. It begins behind the place that `placeIn` finds in `cursor`, and skips `offset` matches. */
export interface MatchRequest extends CursorOptions {
  readonly offset: number;
  readonly reverse: boolean;
}

/** No checksum has this character, so release 0.7 refuses a backward cursor, and does not read on from its place. */
const BACKWARD = ".";

/** Reads the page of a cursor. `offset` counts only without a cursor, so that a query can be repeated with one. */
export function pageOf<T>(
  options: CursorOptions & { readonly offset?: number | undefined; readonly reverse?: boolean | undefined },
  read: (request: MatchRequest) => MaybePromise<Matches<KeyedRecord<T>>>,
): MaybePromise<RecordPage<T>> {
  const { cursor, limit, reverse = false } = options;
  const hasCursor = (cursor ?? "") !== "";
  const offset = hasCursor ? 0 : (options.offset ?? 0);
  if (typeof cursor !== "string" || !cursor.startsWith(BACKWARD) || cursor === BACKWARD)
    return andThen(read({ cursor, limit, offset, reverse }), (found) =>
      pageWith(found, { isFirst: !hasCursor && offset === 0 }),
    );
  const backwards = { cursor: cursor.slice(BACKWARD.length), limit, offset, reverse: !reverse };
  return andThen(read(backwards), ({ order, matches, hasMore }) => {
    if (matches.length < limit) return pageOf({ limit, reverse }, read);
    const isLast = backwards.cursor === cursorOf(order, order.base);
    return pageWith({ order, matches: matches.toReversed(), hasMore: !isLast }, { isFirst: !hasMore });
  });
}

function pageWith<T>(
  { order, matches, hasMore }: Matches<KeyedRecord<T>>,
  { isFirst }: { readonly isFirst: boolean },
): RecordPage<T> {
  const [first, final] = [matches[0], matches.at(-1)];
  return {
    items: matches.map(({ result }) => result),
    cursor: hasMore && final ? cursorOf(order, final.place) : undefined,
    // An empty page lies behind all matches. Its cursor has no place, and so leads to the last ones.
    previous: isFirst ? undefined : BACKWARD + cursorOf(order, first?.place ?? order.base),
  };
}
