/*
 * Turns the range of a query into ranges of item keys.
 *
 * A cursor is treated as one more bound, and the narrower of two bounds applies. So even a forged cursor cannot lead out
 * of the query's range.
 */
import { Buffer } from "node:buffer";
import { andThen, deferAsync, type MaybePromise, wrongType, utf8 } from "@holdfast/environment/internal";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { type Order, placeIn } from "./cursors.ts";
import type { Index } from "./definitions.ts";
import { ABOVE, ENTRIES, RECORDS } from "./layout.ts";
import type { Item, QueryReads, Reads } from "./ports.ts";
import { encoded, encodedBeginning, INDEXABLE } from "./sortable.ts";
import type { CursorOptions, IndexRange, RecordRange } from "./types.ts";

/** Ranges of item keys, in ascending order. */
export interface ItemRanges extends Order, Pick<RecordRange, "limit"> {
  readonly ranges: readonly RecordRange[];
}

type BoundName = "from" | "to" | "after" | "before";

/** A half-open interval of keys. */
type Interval = readonly [from: string, before: string];

export const BOUNDS: readonly BoundName[] = ["from", "to", "after", "before"];

/** Converts a range of record keys to the range of dataset keys under which those records are stored. */
export function rangeOfRecords(given: RecordRange): RecordRange {
  const { prefix = "", limit, reverse, signal } = given;
  const [from, to, after, before] = BOUNDS.map((name) =>
    given[name] === undefined ? undefined : RECORDS + given[name],
  );
  return { prefix: RECORDS + prefix, from, to, after, before, limit, reverse, signal };
}

export function spanOfRecords(collection: string, given: RecordRange): ItemRanges {
  return { base: RECORDS, collection, ranges: [rangeOfRecords(given)], reverse: given.reverse };
}

/**
 * Converts a query's range of index values to the ranges of dataset keys that hold the matching entries.
 *
 * @throws TypeError or RangeError for a range that does not fit the index.
 */
export function spanOfIndex(
  collection: string,
  index: Index,
  given: IndexRange<readonly unknown[]>,
): ItemRanges {
  const { prefix: values = [], startsWith, limit, reverse, signal } = given;
  if (!Array.isArray(values))
    throw wrongType("prefix", "an array of whole values (startsWith finds the beginning of a text)", values);
  const fixed = beginningOf(index, "prefix", values);
  const bounds = BOUNDS.filter((name) => given[name] !== undefined);
  if (bounds.length > 0) checkBounds(index, given);
  if (startsWith !== undefined) beginningOf(index, "startsWith", [...values, startsWith]);
  const [base, prefix] = [
    ENTRIES + index.id,
    fixed +
      (startsWith === undefined ? "" : encodedBeginning(startsWith, index.fieldOptions?.[values.length])),
  ];
  // No entry can have so long a prefix. It may be a search that a person typed, so the result is empty rather than an
  // error.
  if (Buffer.byteLength(prefix) >= USER_KEY_BYTES_MAX) return { base, collection, index, ranges: [] };
  if (bounds.length === 0)
    return { base, collection, index, ranges: [{ prefix, reverse, signal }], limit, reverse };
  const ranges = [
    ...bounds.flatMap((name) => excludedByBound(index, given, name)),
    ...otherTypes(index, given),
  ]
    .reduce<Interval[]>(
      (intervals, gap) => intervals.flatMap((interval) => without(interval, gap)),
      [[fixed, fixed + ABOVE]],
    )
    .map(([low, high]) => ({ prefix, from: low, before: high, reverse, signal }));
  return { base, collection, index, ranges, limit, reverse };
}

/** The values of a bound, from the index's first field on. A single value is taken for the field after the prefix. */
export function valuesOfBound(
  range: IndexRange<readonly unknown[]>,
  name: BoundName,
): readonly unknown[] | undefined {
  const bound: unknown = range[name];
  return bound === undefined || Array.isArray(bound) ? bound : [...(range.prefix ?? []), bound];
}

/** True if this index entry lies in one of the ranges. */
export function spanHas({ ranges }: ItemRanges, entry: string): boolean {
  return ranges.some(
    ({ prefix = "", from, before }) =>
      entry.startsWith(prefix) && !isBelow(entry, from) && (before === undefined || isBelow(entry, before)),
  );
}

/** Scans the items of all ranges, forwards or in reverse. */
export function scanSpan(
  items: Reads,
  { ranges, limit, reverse }: ItemRanges,
): AsyncGenerator<Item, void, void> {
  const scans = ranges.map((range) => items.scan({ ...range, limit }));
  if (reverse === true) scans.reverse();
  return scans.length === 1 && scans[0] !== undefined ? scans[0] : joined(scans, limit ?? Infinity);
}

export async function countSpan(items: Reads, { ranges, limit = Infinity }: ItemRanges): Promise<number> {
  let count = 0;
  for (const range of ranges) count += await items.count({ ...range, limit: limit - count });
  return count;
}

/** Reads the items after a cursor. One more item than the limit tells whether another page follows. */
export function readPage(
  items: QueryReads,
  span: ItemRanges,
  { limit, cursor }: CursorOptions,
): MaybePromise<{ readonly found: Item[]; readonly hasMore: boolean }> {
  const { ranges, reverse } = afterCursor(span, cursor);
  return andThen(readRanges(items, reverse === true ? ranges.toReversed() : ranges, limit + 1), (found) => ({
    found,
    hasMore: found.splice(limit).length > 0,
  }));
}

function readRanges(
  items: QueryReads,
  [range, ...later]: readonly RecordRange[],
  limit: number,
): MaybePromise<Item[]> {
  if (range === undefined || limit === 0) return [];
  return andThen(items.page({ ...range, limit }), (found) =>
    later.length === 0
      ? found
      : andThen(readRanges(items, later, limit - found.length), (more) => [...found, ...more]),
  );
}

/** Concatenates scans. All are started at once, so that none sees a later write of its transaction. */
async function* joined(
  scans: readonly AsyncGenerator<Item, void, void>[],
  limit: number,
): AsyncGenerator<Item, void, void> {
  await using _ = deferAsync(() => Promise.all(scans.map((scan) => scan.return())));
  const begun = await Promise.all(scans.map(async (scan) => ({ scan, first: await scan.next() })));
  let count = 0;
  for (const { scan, first } of begun)
    for (let step = first; step.done !== true; step = await scan.next()) {
      yield step.value;
      if ((count += 1) === limit) return;
    }
}

function checkBounds(index: Index, range: IndexRange<readonly unknown[]>): void {
  const upwards = {
    ...index,
    fieldOptions: index.fields.map((_, at) => ({ ...index.fieldOptions?.[at], descending: false })),
  };
  const fixed = beginningOf(upwards, "prefix", range.prefix ?? []);
  const [from, to, after, before] = BOUNDS.map((name) => {
    const bound = valuesOfBound(range, name);
    const key = bound && beginningOf(upwards, name, bound);
    if (key?.startsWith(fixed) !== false) return key;
    throw new TypeError(
      `${name} lies outside the prefix: repeat the prefix in the array, or pass only the next field's value`,
    );
  });
  if ([to, before].some((high) => [from, after].some((low) => isBelow(high && high + ABOVE, low))))
    throw new TypeError("the bounds are swapped: from and after are the low end, also with reverse");
}

/**
 * The intervals of entries that a bound excludes. They are computed field by field, so a range selects the same records
 * whether its fields sort up or down.
 */
function excludedByBound(index: Index, range: IndexRange<readonly unknown[]>, name: BoundName): Interval[] {
  const values = valuesOfBound(range, name) ?? [];
  const gaps: Interval[] = [];
  let head = beginningOf(index, name, range.prefix ?? []);
  for (let at = range.prefix?.length ?? 0; at < values.length; at += 1) {
    const key = beginningOf(index, name, values.slice(0, at + 1));
    const isFirst = (name === "from" || name === "after") !== (index.fieldOptions?.[at]?.descending === true);
    gaps.push(isFirst ? [head, key] : [key + ABOVE, head + ABOVE]);
    head = key;
  }
  return name === "after" || name === "before" ? [...gaps, [head, head + ABOVE]] : gaps;
}

/**
 * The intervals of entries whose value has another type than the bound. They are excluded, because an index sorts by
 * type first: any text would count as later than every date. Nothing is excluded if the bounds of one field have two
 * types, or if the bound is null, which sorts below all types.
 */
function otherTypes(index: Index, range: IndexRange<readonly unknown[]>): Interval[] {
  const typesOfHeads = new Map<string, Set<string>>();
  for (const name of BOUNDS) {
    const values = valuesOfBound(range, name) ?? [];
    for (let at = range.prefix?.length ?? 0; at < values.length; at += 1) {
      const head = beginningOf(index, name, values.slice(0, at));
      const type = values[at] === null ? "" : beginningOf(index, name, values).charAt(head.length);
      typesOfHeads.getOrInsertComputed(head, () => new Set()).add(type);
    }
  }
  return [...typesOfHeads].flatMap(([head, [type, other]]): Interval[] =>
    type === undefined || type === "" || other !== undefined
      ? []
      : [
          [head, head + type],
          [head + String.fromCharCode(type.charCodeAt(0) + 1), head + ABOVE],
        ],
  );
}

function without([low, high]: Interval, [gapLow, gapHigh]: Interval): Interval[] {
  const sides: Interval[] = [
    [low, lower(high, gapLow)],
    [higher(low, gapHigh), high],
  ];
  return sides.filter(([from, before]) => isBelow(from, before));
}

/** The part of a span that follows a cursor. */
export function afterCursor(span: ItemRanges, cursor: unknown): ItemRanges {
  const key = placeIn(span, cursor);
  if (key === undefined) return span;
  const narrowed = (range: RecordRange): RecordRange =>
    span.reverse === true
      ? { ...range, before: lower(key, range.before) }
      : { ...range, after: higher(key, range.after) };
  return { ...span, ranges: span.ranges.map(narrowed) };
}

/** The common key prefix of all entries whose first fields have these values. */
export function beginningOf(
  { id, name, fields, fieldOptions }: Index,
  option: string,
  values: readonly unknown[],
): string {
  if (values.length > fields.length)
    throw new RangeError(
      `${option} reaches field ${values.length}, but the index "${name}" has only ${fields.join(", ")}`,
    );
  let key = ENTRIES + id;
  for (const [at, value] of values.entries()) {
    const text = encoded(value, fieldOptions?.[at]);
    if (text === undefined)
      throw wrongType(
        `the value for the field ${fields[at]}`,
        `${INDEXABLE}${value === null ? " (null needs { path, nulls: true })" : ""}`,
        value,
      );
    key += text;
  }
  return key;
}

function lower(one: string, other: string | undefined): string {
  return other !== undefined && isBelow(other, one) ? other : one;
}

function higher(one: string, other: string | undefined): string {
  return other !== undefined && isBelow(one, other) ? other : one;
}

/** True if `one` sorts before `other` by its UTF-8 bytes. False if either is undefined. */
function isBelow(one: string | undefined, other: string | undefined): boolean {
  return one !== undefined && other !== undefined && Buffer.compare(utf8.encode(one), utf8.encode(other)) < 0;
}
