/*
 * The way back through a list that can be read only forwards. The address of a page carries the cursors of the pages before it, each in
 * base64url and with a dot after it. The first page has the empty cursor.
 */

/** The parameters that select a page of a list. */
export interface PagePlace {
  readonly cursor?: string | undefined;
  readonly back?: string | undefined;
}

/** Proxies refuse addresses of more than 8 KiB, so the oldest cursors are dropped. With short keys, this is over 100 pages. */
const TRAIL_LENGTH_MAX = 4000;

/** The page before this one, if its address remembers one. */
export function placeBefore({ back = "" }: PagePlace): PagePlace | undefined {
  const trail = back.split(".").slice(0, -1);
  const last = trail.pop();
  if (last === undefined) return undefined;
  return {
    cursor: Buffer.from(last, "base64url").toString() || undefined,
    back: trail.length === 0 ? undefined : `${trail.join(".")}.`,
  };
}

/** The page that begins at the cursor `next`, and remembers this one. */
export function placeAfter({ cursor = "", back = "" }: PagePlace, next: string): PagePlace {
  const trail = `${back}${Buffer.from(cursor).toString("base64url")}.`;
  const excess = trail.length - TRAIL_LENGTH_MAX;
  return { cursor: next, back: excess > 0 ? trail.slice(trail.indexOf(".", excess) + 1) : trail };
}

/** A link that has only a query string, so that it works below any path. */
export function linkTo(query: object): string {
  return `?${new URLSearchParams(Object.entries(query).filter(([, value]) => value !== undefined)).toString()}`;
}
