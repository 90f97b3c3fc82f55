/*
 * Turns the range of a query into a range of items.
 *
 * A cursor is only one more bound, and the narrower of two bounds counts. So no cursor, whoever made it, leads out of its query's range.
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { invalidCursor, outOfRange, wrongType } from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import type { Index } from "./definitions.ts";
import { ABOVE, ENTRIES, RECORDS } from "./layout.ts";
import type { Item, Reads } from "./ports.ts";
import { INDEXABLE, isIndexable, sortable, textBeginning } from "./sortable.ts";
import type { CursorOptions, IndexRange, RecordRange } from "./types.ts";

/** A range of items. Their keys all begin with `base`, which cursors leave out, so that they outlast a rebuild. */
export interface Span {
  readonly base: string;
  readonly range: RecordRange;
}

type BoundName = "from" | "to" | "after" | "before";

const CURSOR_LENGTH_MAX = 1400;
const CHECK_LENGTH = 4;

export function spanOfRecords(given: RecordRange): Span {
  const { prefix = "", limit, reverse, signal } = given;
  const bound = (name: BoundName): string | undefined =>
    given[name] === undefined ? undefined : RECORDS + given[name];
  const bounds = { from: bound("from"), to: bound("to"), after: bound("after"), before: bound("before") };
  return { base: RECORDS, range: { prefix: RECORDS + prefix, ...bounds, limit, reverse, signal } };
}

/** @throws TypeError or RangeError for a range that does not fit the index. */
export function spanOfIndex(index: Index, given: IndexRange<readonly unknown[]>): Span {
  const { prefix: values = [], startsWith, limit, reverse, signal } = given;
  if (!Array.isArray(values))
    throw wrongType("prefix", "an array of whole values (startsWith finds the beginning of a text)", values);
  const fixed = beginningOf(index, "prefix", values);
  const bound = (name: BoundName): string | undefined => {
    const value: unknown = given[name];
    if (value === undefined) return undefined;
    const key = beginningOf(index, name, Array.isArray(value) ? value : [...values, value]);
    if (key.startsWith(fixed)) return key;
    throw new TypeError(
      `${name} lies outside the prefix: repeat the prefix in the array, or pass only the next field's value`,
    );
  };
  const [from, to, after, before] = [bound("from"), bound("to"), bound("after"), bound("before")];
  if (isBelow(to && to + ABOVE, from) || isBelow(before && before + ABOVE, after))
    throw new TypeError("the bounds are swapped: from and after are the low end, also with reverse");
  if (startsWith !== undefined) beginningOf(index, "startsWith", [...values, startsWith]);
  const [base, prefix] = [
    ENTRIES + index.id,
    fixed + (startsWith === undefined ? "" : textBeginning(startsWith)),
  ];
  // Searches come from people, and no record has a value that is too long for an entry.
  if (Buffer.byteLength(prefix) >= USER_KEY_BYTES_MAX)
    return { base, range: { prefix: base + ABOVE, signal } };
  return {
    base,
    range: {
      prefix,
      from,
      to: to && to + ABOVE,
      after: after && after + ABOVE,
      before,
      limit,
      reverse,
      signal,
    },
  };
}

/** Reads the items after a cursor. One more item than the limit tells whether another page follows. */
export async function readPage(
  items: Reads,
  span: Span,
  { limit, cursor }: CursorOptions,
): Promise<{ readonly found: Item[]; readonly cursor: string | undefined }> {
  const found: Item[] = [];
  for await (const item of items.scan({ ...behind(span, cursor ?? ""), limit: limit + 1 })) found.push(item);
  const last = found.splice(limit).length > 0 ? found.at(-1) : undefined;
  return { found, cursor: last && cursorOf(last.key.slice(span.base.length)) };
}

/** The checksum tells a cursor from "undefined", a page number or a cut link, which would silently give another page. */
function cursorOf(rest: string): string {
  return (
    createHash("sha256").update(rest).digest("base64url").slice(0, CHECK_LENGTH) +
    Buffer.from(rest).toString("base64url")
  );
}

function behind({ base, range }: Span, cursor: unknown): RecordRange {
  if (cursor === "") return range;
  const rest =
    typeof cursor === "string" && cursor.length <= CURSOR_LENGTH_MAX
      ? Buffer.from(cursor.slice(CHECK_LENGTH), "base64url").toString()
      : "";
  const key = base + rest;
  if (cursorOf(rest) !== cursor || Buffer.byteLength(key) > USER_KEY_BYTES_MAX)
    throw invalidCursor("cursor", outOfRange("cursor", "the cursor of an earlier page", cursor));
  if (range.reverse === true) return isBelow(range.before, key) ? range : { ...range, before: key };
  return isBelow(key, range.after) ? range : { ...range, after: key };
}

/** What the keys of all entries with these first values begin with. */
export function beginningOf({ id, name, fields }: Index, option: string, values: readonly unknown[]): string {
  if (values.length > fields.length)
    throw new RangeError(
      `${option} reaches field ${values.length}, but the index "${name}" has only ${fields.join(", ")}`,
    );
  let key = ENTRIES + id;
  for (const [at, value] of values.entries()) {
    if (!isIndexable(value)) throw wrongType(`the value for the field ${fields[at]}`, INDEXABLE, value);
    key += sortable(value);
  }
  return key;
}

/** False if a key is missing. */
function isBelow(one: string | undefined, other: string | undefined): boolean {
  return one !== undefined && other !== undefined && Buffer.compare(Buffer.from(one), Buffer.from(other)) < 0;
}
