/* What Holdfast must reach in the run `starved`. */
import type { Phase } from "./phase.ts";
import type { Calls, Outcome } from "./tally.ts";

const ELECTIONS_MAX = 2;

/** The p99 may grow so many times as fast as the load. */
const GROWTH_MAX = 2;

/** The floors that the phases miss, in words. */
export function missedFloors(phases: readonly Phase[]): readonly string[] {
  return phases.flatMap((phase) =>
    [...missedBy(phase.holdfast), ...missedGrowth(phase, phases)].map((text) => `${titleOf(phase)}: ${text}`),
  );
}

export function titleOf({ shortage }: Phase): string {
  return shortage === "quota" ? "a quarter of a processor" : `${shortage} busy loops`;
}

/** True if each answered call has counted once, and each other one at most once. */
export function areCountersExact({ counters, requests, scripts }: Outcome): boolean {
  return counters !== undefined && fits(counters.requests, requests) && fits(counters.scripts, scripts);
}

function fits(counter: number, { count, failed, unanswered }: Calls): boolean {
  return counter >= count - failed - unanswered && counter <= count;
}

function missedBy(outcome: Outcome): readonly string[] {
  const { requests, scripts, jobs, evictions, elections } = outcome;
  const electionCount = elections.handOvers + elections.others;
  const floors: readonly (readonly [isReached: boolean, otherwise: string])[] = [
    [requests.failed + scripts.failed === 0, "calls have failed"],
    [requests.unanswered + scripts.unanswered === 0, "calls were not answered"],
    [areCountersExact(outcome), "the counters are wrong or cannot be read"],
    [jobs.missing + jobs.repeated === 0, "not each job ran once"],
    [evictions.workers + evictions.scripts + evictions.logged === 0, "members were evicted"],
    [electionCount <= ELECTIONS_MAX, `${electionCount} elections, more than ${ELECTIONS_MAX}`],
  ];
  return floors.filter(([isReached]) => !isReached).map(([, otherwise]) => otherwise);
}

/** Compares with the phase without loops, where the service itself is the load, and with the one that has the fewest. */
function missedGrowth({ shortage: loops, holdfast }: Phase, phases: readonly Phase[]): readonly string[] {
  const { p99Ms } = holdfast.requests;
  if (loops === "quota" || p99Ms === undefined) return [];
  const fewest = Math.min(
    ...phases.flatMap(({ shortage }) => (shortage === "quota" || shortage === 0 ? [] : [shortage])),
  );
  return phases.flatMap((base) => {
    const baseMs = base.holdfast.requests.p99Ms;
    if ((base.shortage !== 0 && base.shortage !== fewest) || base.shortage >= loops || baseMs === undefined)
      return [];
    const load = base.shortage === 0 ? loops + 1 : loops / base.shortage;
    if (p99Ms <= GROWTH_MAX * load * baseMs) return [];
    return [
      `the p99 of ${p99Ms.toFixed(0)} ms exceeds ${GROWTH_MAX} × ${load} × the ${baseMs.toFixed(0)} ms of ${titleOf(base)}`,
    ];
  });
}
