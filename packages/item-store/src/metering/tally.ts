/* Counts and durations of calls, in a form that adds up across members and across time. */

/** The kinds of calls that are timed. Reads from memory are only counted, because reading the clock twice would add much to their cost. */
export const CALL_KINDS = ["read", "write", "transaction", "scan", "lock"] as const;

/** One of {@link CALL_KINDS}. */
export type CallKind = (typeof CALL_KINDS)[number];

/** The longest duration of each bucket. One more bucket takes all longer calls. */
export const BUCKET_BOUNDS_MS: readonly number[] = [
  0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000, 60_000,
];

/** The durations of the completed calls of one kind. */
export interface Durations {
  /** Calls in each bucket, failed ones included. */
  readonly buckets: readonly number[];
  readonly totalMs: number;
  readonly failuresCount: number;
}

/** The counts and durations of all completed calls. */
export interface Tally extends Readonly<Record<CallKind, Durations>> {
  readonly cachedReadsCount: number;
}

/** No calls. */
export const EMPTY_TALLY: Tally = {
  cachedReadsCount: 0,
  ...byCallKind(() => ({ buckets: [...BUCKET_BOUNDS_MS.map(() => 0), 0], totalMs: 0, failuresCount: 0 })),
};

/** A record with one value for each kind of call. */
export function byCallKind<T>(make: (kind: CallKind) => T): Record<CallKind, T> {
  // The cast is needed because `fromEntries` loses the type of the keys.
  return Object.fromEntries(CALL_KINDS.map((kind) => [kind, make(kind)])) as Record<CallKind, T>;
}

/** How many calls there were. */
export function callsIn({ buckets }: Durations): number {
  return buckets.reduce((sum, count) => sum + count, 0);
}

/** The sum of two tallies. */
export function addTallies(one: Tally, other: Tally): Tally {
  return combine(one, other, 1);
}

/** The calls between two readings of one tally. */
export function tallyBetween({ earlier, later }: { readonly earlier: Tally; readonly later: Tally }): Tally {
  return combine(later, earlier, -1);
}

function combine(one: Tally, other: Tally, sign: 1 | -1): Tally {
  return {
    cachedReadsCount: one.cachedReadsCount + sign * other.cachedReadsCount,
    ...byCallKind((kind) => ({
      buckets: one[kind].buckets.map((count, index) => count + sign * (other[kind].buckets[index] ?? 0)),
      totalMs: one[kind].totalMs + sign * other[kind].totalMs,
      failuresCount: one[kind].failuresCount + sign * other[kind].failuresCount,
    })),
  };
}
