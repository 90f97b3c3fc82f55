/* Judges whether the clocks of the hosts agree. */
import { DRIFT_MAX, isWithin, type Range } from "./clock-comparison.ts";
import { namesOf, ok, problem, unknown, type Verdict } from "./finding.ts";
import type { Peer } from "./peer.ts";

/** Items expire early or late by the difference of the wall clocks. Any working time service keeps it far below this. */
const OFFSET_MS_MAX = 1000;

/** The verdicts on the clocks of other hosts, of which there is at least one. */
export function clockVerdicts(others: readonly Peer[]): readonly Verdict[] {
  const faults = others.flatMap(faultsOf);
  if (faults.length > 0) return faults;
  const offsetMs = Math.max(...others.map(({ clocks }) => sizeOf(clocks.offsetMs)));
  return [ok(`they differ by at most ${Math.ceil(offsetMs)} ms, and their rates by less than 1 %`)];
}

function faultsOf(peer: Peer): readonly Verdict[] {
  const { offsetMs, drift } = peer.clocks;
  const name = namesOf([peer]);
  const [isInStep, isSteady] = [isWithin(offsetMs, OFFSET_MS_MAX), isWithin(drift, DRIFT_MAX)];
  const faults: Verdict[] = [];
  if (isInStep === false)
    faults.push(
      problem(
        `the clock of ${name} is ${(middleOf(offsetMs) / 1000).toFixed(1)} s ${offsetMs.least > 0 ? "ahead" : "behind"}, so items expire at the wrong time`,
        "run a time service, such as chrony, on all hosts",
      ),
    );
  if (isSteady === false)
    faults.push(
      problem(
        `the clock of ${name} runs ${(100 * middleOf(drift)).toFixed(1)} % ${drift.least > 0 ? "faster" : "slower"} than this host's, so reads may be stale`,
        "if a time service is correcting one of them, wait until it has finished; otherwise change that host's clock source",
      ),
    );
  if (isInStep === undefined || isSteady === undefined)
    faults.push(
      unknown(
        `the ${isInStep === undefined ? "time" : "clock rate"} of ${name} could not be compared closely enough through this disk`,
        "settle the other findings first, or compare the hosts with their time service",
      ),
    );
  return faults;
}

function sizeOf({ least, most }: Range): number {
  return Math.max(Math.abs(least), Math.abs(most));
}

function middleOf({ least, most }: Range): number {
  return Math.abs(least + most) / 2;
}
