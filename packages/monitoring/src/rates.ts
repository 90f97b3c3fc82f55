/* Turns the counters of successive samples into rates and latencies. */
import {
  BUCKET_BOUNDS_MS,
  byCallKind,
  callsIn,
  type Durations,
  tallyBetween,
} from "@holdfast/item-store/internal";
import type { ClusterActivity } from "@holdfast/volume";
import type { MemberRates, Rates } from "./overview.ts";

/** The shortest interval between samples. Shorter ones give noisy rates. It also bounds the length of the history. */
const INTERVAL_MIN_MS = 800;

/** The longest interval that yields rates. A mean over a longer one says little about the present. */
const INTERVAL_MAX_MS = 90_000;

const HISTORY_MS = 300_000;

/** The rates of one cluster. */
export class RateHistory {
  /** Oldest first. Where an entry does not begin at the end of the one before, nothing was measured. */
  history: readonly Rates[] = [];
  rates: Rates | undefined;
  members: ReadonlyMap<bigint, MemberRates> = new Map();
  #last: { readonly activity: ClusterActivity; readonly timeMs: number } | undefined;

  /** Adds the next sample. */
  add(activity: ClusterActivity, timeMs: number): void {
    const last = this.#last;
    const intervalMs =
      last?.activity.term === activity.term ? activity.servedMs - last.activity.servedMs : Infinity;
    if (intervalMs < INTERVAL_MIN_MS) return;
    this.#last = { activity, timeMs };
    // The wall clock may have been set back.
    this.history = this.history.filter(({ fromMs, toMs }) => fromMs >= timeMs - HISTORY_MS && toMs < timeMs);
    this.rates = undefined;
    this.members = new Map();
    if (last === undefined || intervalMs > INTERVAL_MAX_MS) return;

    const interval = { earlier: last.activity, later: activity, seconds: intervalMs / 1000 };
    this.rates = { fromMs: last.timeMs, toMs: timeMs, ...clusterRates(interval) };
    this.members = new Map(memberRates(interval));
    this.history = [...this.history, this.rates];
  }
}

interface Interval {
  readonly earlier: ClusterActivity;
  readonly later: ClusterActivity;
  readonly seconds: number;
}

function clusterRates({ earlier, later, seconds }: Interval): Omit<Rates, "fromMs" | "toMs"> {
  const tally = tallyBetween({ earlier: earlier.tally, later: later.tally });
  return {
    cachedReadsPerSecond: tally.cachedReadsCount / seconds,
    ...byCallKind((kind) => ({
      perSecond: callsIn(tally[kind]) / seconds,
      failuresPerSecond: tally[kind].failuresCount / seconds,
      medianMs: quantileMs(tally[kind], 0.5),
      p99Ms: quantileMs(tally[kind], 0.99),
    })),
  };
}

function* memberRates({ earlier, later, seconds }: Interval): Generator<[bigint, MemberRates]> {
  const before = new Map(earlier.members.map((member) => [member.rid, member]));
  for (const member of later.members) {
    const { readsCount = 0, writesCount = 0, writesMs = 0, isCurrent = true } = before.get(member.rid) ?? {};
    if (!isCurrent || !member.isCurrent) continue;
    const writes = member.writesCount - writesCount;
    yield [
      member.rid,
      {
        readsPerSecond: (member.readsCount - readsCount) / seconds,
        writesPerSecond: writes / seconds,
        meanWriteMs: writes === 0 ? undefined : (member.writesMs - writesMs) / writes,
      },
    ];
  }
}

/**
 * Estimates a quantile by linear interpolation within its bucket. The total duration caps the result, which matters when there are few
 * calls.
 */
function quantileMs(durations: Durations, share: number): number | undefined {
  const total = callsIn(durations);
  if (total === 1) return durations.totalMs;
  let rank = share * total;
  for (const [index, count] of durations.buckets.entries()) {
    if (count > 0 && rank <= count) {
      const low = BUCKET_BOUNDS_MS[index - 1] ?? 0;
      const high = Math.min(BUCKET_BOUNDS_MS[index] ?? low, durations.totalMs);
      return low + ((high - low) * rank) / count;
    }
    rank -= count;
  }
  return undefined;
}
