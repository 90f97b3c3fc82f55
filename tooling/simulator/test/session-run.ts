import { Counters } from "../src/scenario/counters.ts";
import type { Violation } from "../src/scenario/violation.ts";
import { SessionLoad } from "../src/sessions/session-load.ts";
import { simulate } from "./simulated.ts";

const CHAOS_MS = 4000;
const END_MS = 30_000;

interface Run {
  readonly counters: Counters;
  readonly violations: readonly Violation[];
  readonly traceHash: string;
}

/** Runs the load on sessions alone, without a cluster. */
export async function run(seed: bigint): Promise<Run> {
  const { world, network, disk } = simulate(seed);
  const counters = new Counters();
  const violations: Violation[] = [];
  const config = { callerCount: 2, requestsInFlightMax: 4, requestBytesMax: 3000, gapMs: 150 };
  const load = new SessionLoad({
    world,
    network,
    disk,
    counters,
    config,
    onViolation: (violation) => violations.push(violation),
  });
  load.start();
  // After a violation the rest of the run tells nothing new.
  const isWrong = (): boolean => violations.length > 0;
  await world.run({ untilMs: CHAOS_MS, isDone: isWrong });
  network.heal();
  load.stop();
  await world.run({ untilMs: world.nowMs + END_MS, isDone: () => load.runningCount === 0 || isWrong() });
  if (load.runningCount > 0 && !isWrong())
    violations.push({ type: "no-progress", message: "a caller waits" });
  return { counters, violations, traceHash: world.trace.hash() };
}
