/*
 * The option `filter` of scans, pages and counts.
 *
 * Each of them is a scan of its whole range, whose records are judged after they were read. So the filter never runs within reads that may be
 * repeated: it gets each record once, and delays no writer.
 */
import type { MaybePromise } from "@holdfast/environment/internal";
import { isThenable } from "@holdfast/item-store/internal";
import { cursorOf } from "./cursors.ts";
import { notSynchronous } from "./options.ts";
import type { ReadAccess } from "./ports.ts";
import type { ItemRanges } from "./ranges.ts";
import type { FilterOptions, KeyedRecord, RecordPage } from "./types.ts";

/** A filtered page judges at most this many records, so that it costs no more than the largest plain page. */
export const JUDGED_COUNT_MAX = 10_000;

/** Some consecutive results of a scan. */
export interface Stretch<Result> {
  readonly span: ItemRanges;
  readonly results: Result[];
  /** For each result, the key of the item that has led to it. */
  readonly places: readonly string[];
}

type Stretches<T> = AsyncIterable<Stretch<KeyedRecord<T>>>;

/** The options of a query that has a filter. */
interface Filtering<T> {
  readonly filter: NonNullable<FilterOptions<T>["filter"]>;
  /** The most matches. */
  readonly limit: number;
}

export function isMatch<T>(filter: Filtering<T>["filter"], { key, value }: KeyedRecord<T>): boolean {
  const result: unknown = filter(value, key);
  if (!isThenable(result)) return Boolean(result);
  // The call fails with the refusal. A rejection of the promise must not also end the process.
  void Promise.allSettled([result]);
  throw notSynchronous("options.filter");
}

/** How many records a scan must be able to read for `limit` results. */
export function readLimitOf({ filter, limit }: { readonly filter: unknown; readonly limit: number }): number {
  return filter === undefined || limit === 0 ? limit : Infinity;
}

export async function countMatches<T>(
  stretches: Stretches<T>,
  { filter, limit }: Filtering<T>,
): Promise<number> {
  let count = 0;
  for await (const { results } of stretches)
    for (const record of results) if (isMatch(filter, record) && (count += 1) === limit) return count;
  return count;
}

/**
 * A full page looks for one more match, so that the last page has no cursor. The cursor of a full page marks its last match. Only that of a
 * short page marks a record that did not match, because the next page would otherwise get no further.
 */
export async function pageOfMatches<T>(
  stretches: Stretches<T>,
  { filter, limit }: Filtering<T>,
): Promise<RecordPage<T>> {
  const items: KeyedRecord<T>[] = [];
  let [place, judgedCount] = ["", 0];
  for await (const { span, results, places } of stretches)
    for (const [at, record] of results.entries()) {
      if (judgedCount === JUDGED_COUNT_MAX) return { items, cursor: cursorOf(span, place) };
      judgedCount += 1;
      const isFull = items.length === limit;
      if (!isFull) place = places[at] ?? "";
      if (!isMatch(filter, record)) continue;
      if (isFull) return { items, cursor: cursorOf(span, place) };
      items.push(record);
    }
  return { items, cursor: undefined };
}

/** Runs the scan of a page or a count, whose reads are steps of that call and no calls of their own. */
export function withinOneCall<R>(access: ReadAccess, work: (steps: ReadAccess) => Promise<R>): Promise<R> {
  const run = (steps: ReadAccess): Promise<R> => work({ ...steps, call: runStep });
  return access.asOneCall === undefined ? run(access) : access.asOneCall(run);
}

async function runStep<R>(_name: string, _options: unknown, work: () => MaybePromise<R>): Promise<R> {
  return await work();
}
