/* The keys that a plan reads under one head. A bound that no key can hold is left out, because the conditions and the order are tested too. */
import { Buffer } from "node:buffer";
import { USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { type Cell, compareCells, compareTexts, UNORDERED } from "../cell.ts";
import type { Index } from "../definitions.ts";
import { ABOVE, RECORDS, VALUES_END } from "../layout.ts";
import { rangeOfRecords } from "../ranges.ts";
import { encodedBeginning, mirrored, sortableOf } from "../sortable.ts";
import type { RecordRange } from "../types.ts";
import type { Head, Plan } from "./planner.ts";
import type { Place, Query } from "./query.ts";

/** A range of items. */
export interface EntryRange extends RecordRange {
  /** True if each entry in it meets the narrowing condition of its plan. */
  readonly isNarrowed: boolean;
}

/** @param start - The matches up to this place in the order are not wanted. */
export function rangeOf(
  { keys, signal }: Query,
  plan: Plan,
  head: Head,
  start: Place | undefined,
): EntryRange {
  const { index, order } = plan;
  const own =
    index === undefined ? { ...rangeOfRecords(keys ?? {}), isNarrowed: true } : narrowed(index, plan, head);
  const range = { ...own, reverse: order.isReverse, signal };
  const reached = start && reachedBy(start, plan, head);
  if (reached === undefined || !fits(reached + ABOVE)) return range;
  if (!order.isReverse)
    return { ...range, from: compareTexts(reached, range.from ?? "") > 0 ? reached : range.from };
  // Without the key, the entries that equal the start come after its beginning.
  const last = order.isExact && index?.unique !== true ? reached : reached + ABOVE;
  return { ...range, to: range.to !== undefined && compareTexts(range.to, last) < 0 ? range.to : last };
}

function narrowed({ fieldOptions }: Index, { narrowing, fixedCount }: Plan, { prefix }: Head): EntryRange {
  const options = fieldOptions?.[fixedCount];
  const { low, high, beginning } = narrowing ?? {};
  const longer = beginning === undefined ? prefix : prefix + encodedBeginning(beginning, options);
  const type = (low ?? high)?.cell.type;
  if (type === undefined || !fits(longer + ABOVE))
    return fits(longer + ABOVE) ? { prefix: longer, isNarrowed: true } : { prefix, isNarrowed: false };
  const isDescending = options?.descending === true;
  const [first, last] = isDescending ? [high, low] : [low, high];
  const keyOf = (cell: Cell, isBehind: boolean): string | undefined => {
    const text = textOf(cell, isDescending);
    return text !== undefined && fits(prefix + text + ABOVE)
      ? prefix + text + (isBehind ? ABOVE : "")
      : undefined;
  };
  // No entry has such a key, since more follows each value. So an inclusive bound of keys serves for both kinds of ends.
  const [from, to] = [
    first && keyOf(first.cell, !first.isInclusive),
    last && keyOf(last.cell, last.isInclusive),
  ];
  const isNarrowed = (first === undefined || from !== undefined) && (last === undefined || to !== undefined);
  return { prefix: prefix + (isDescending ? mirrored(type) : type), from, to, isNarrowed };
}

/** The beginning of the keys under this head that stand at the same place as `start`, as far as the entries have its order. */
function reachedBy(
  { cells, key }: Place,
  { index, order, fixedCount }: Plan,
  head: Head,
): string | undefined {
  if (index === undefined) return order.isExact ? RECORDS + key : undefined;
  let reached = head.prefix;
  for (const [at, term] of order.terms.entries()) {
    const [cell, following] = [cells[at], order.following.indexOf(term)];
    const own = head.values[index.fields.indexOf(term.path)]?.cell;
    if (cell === undefined || (following < 0 && (own === undefined || compareCells(own, cell) !== 0)))
      return undefined;
    const text =
      following < 0 ? "" : textOf(cell, index.fieldOptions?.[fixedCount + following]?.descending === true);
    if (text === undefined) return undefined;
    reached += text;
  }
  return order.isExact && !index.unique ? reached + VALUES_END + key : reached;
}

function textOf(cell: Cell, isDescending: boolean): string | undefined {
  const isTooLong = typeof cell.value === "string" && cell.value.length > USER_KEY_BYTES_MAX;
  const text = isTooLong || cell.type === UNORDERED ? undefined : sortableOf(cell);
  return text !== undefined && isDescending ? mirrored(text) : text;
}

function fits(key: string): boolean {
  return Buffer.byteLength(key) <= USER_KEY_BYTES_MAX;
}
