/*
 * The option `filter` of scans, pages and counts.
 *
 * Each of them is a scan, whose records are judged after they were read. So the filter never runs within a transaction of the query, and
 * delays no writer.
 */
import { Buffer } from "node:buffer";
import { checkLive, invariant, type MaybePromise, type SignalOptions } from "@holdfast/environment/internal";
import { nextTurn } from "@holdfast/environment/real-time";
import { beginningAgain } from "@holdfast/item-store/internal";
import { isThenable } from "@holdfast/datasets/internal";
import type { Order } from "./cursors.ts";
import { notSynchronous } from "./options.ts";
import type { Match, Matches } from "./pages.ts";
import type { ReadAccess } from "./ports.ts";
import type { FilterOptions, KeyedRecord } from "./types.ts";

/** A scan holds this many records at a time. Up to this limit, it is a single read. */
export const SCAN_PAGE_COUNT = 100;

/** A query yields to the event loop after so many records, which take some milliseconds. */
const TURN_COUNT = 500;

/** A result of a scan. A filtered page also needs the bytes of its record. */
export interface Found<R> extends Match<R> {
  readonly bytes?: Uint8Array | undefined;
}

/** Some consecutive results of a scan. A scan has at least one stretch, which may be empty. */
export interface Stretch<R> {
  readonly order: Order;
  readonly matches: readonly Found<R>[];
}

type Stretches<T> = AsyncIterable<Stretch<KeyedRecord<T>>>;

/** The options of a query that has a filter. */
interface Filtering<T> extends SignalOptions {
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

/** Returns the function that a long read calls with the number of its newest records. Its result must be awaited. */
export function paceOf({ signal }: SignalOptions): (count: number) => MaybePromise<void> {
  let sinceTurnCount = 0;
  return (count) => {
    checkLive(signal, "the query");
    if ((sinceTurnCount += count) < TURN_COUNT) return undefined;
    sinceTurnCount = 0;
    return nextTurn();
  };
}

export async function countMatches<T>(stretches: Stretches<T>, filtering: Filtering<T>): Promise<number> {
  const [{ filter, limit }, pace] = [filtering, paceOf(filtering)];
  let count = 0;
  for await (const { matches } of stretches) {
    for (const { result } of matches) if (isMatch(filter, result) && (count += 1) === limit) return count;
    await pace(matches.length);
  }
  return count;
}

/**
 * Reads `limit` matches, and looks for one more, so that the last page has no cursor.
 *
 * A scan without a limit costs much more than a short one. So a small page first tries the records that it would read without a filter. If
 * the filter rejects one of them, the whole scan begins at a moment of its own, and keeps the verdicts on the records that are unchanged.
 */
export async function readMatches<T>(
  scan: (limit: number) => Stretches<T>,
  filtering: Filtering<T>,
): Promise<Matches<KeyedRecord<T>>> {
  const [{ filter, limit }, pace] = [filtering, paceOf(filtering)];
  const verdicts = new Map<string, { readonly bytes: Uint8Array; readonly isAccepted: boolean }>();
  for (let readLimit = limit <= SCAN_PAGE_COUNT ? limit + 1 : Infinity; ; readLimit = Infinity) {
    const matches: Match<KeyedRecord<T>>[] = [];
    let order: Order | undefined;
    for await (const stretch of scan(readLimit)) {
      ({ order } = stretch);
      for (const { place, result, bytes } of stretch.matches) {
        invariant(bytes !== undefined, "the scan of a filtered page keeps the bytes of its records");
        const known = verdicts.get(place);
        const isAccepted =
          known && Buffer.compare(known.bytes, bytes) === 0 ? known.isAccepted : isMatch(filter, result);
        if (readLimit !== Infinity) verdicts.set(place, { bytes, isAccepted });
        if (!isAccepted) continue;
        if (matches.length === limit) return { order, matches, hasMore: true };
        matches.push({ place, result });
      }
      await pace(stretch.matches.length);
    }
    invariant(order !== undefined, "a scan has at least one stretch");
    if (verdicts.size < readLimit) return { order, matches, hasMore: false };
  }
}

/** Runs the scan of a page or a count, whose reads are steps of that call and no calls of their own. It begins again if it expires. */
export function withinOneCall<R>(access: ReadAccess, work: (steps: ReadAccess) => Promise<R>): Promise<R> {
  const run = (steps: ReadAccess): Promise<R> => {
    const once = (): Promise<R> => work({ ...steps, call: runStep });
    return access.attempt === undefined ? beginningAgain(once) : once();
  };
  return access.asOneCall === undefined ? run(access) : access.asOneCall(run);
}

async function runStep<R>(_name: string, _options: unknown, work: () => MaybePromise<R>): Promise<R> {
  return await work();
}
