/*
 * The `simulate` command: many runs of a whole cluster in a deterministic world.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { mutationOf } from "@holdfast/mutants";
import { countCoverage, type CoverageCount, missingPoints } from "./coverage/points.ts";
import { REST_POINTS } from "./coverage/rest-points.ts";
import { formatHistory } from "./judge/history-text.ts";
import { loadSimulator } from "./load-simulator.ts";
import { formatPlan, parsePlan } from "./plan/plan-text.ts";
import { BREAKABLE_RULES } from "./scenario/broken-rules.ts";
import { MemberCluster } from "./scenario/cluster-member.ts";
import {
  parseSimulateArguments,
  USAGE,
  UsageError,
  type SimulateArguments,
} from "./scenario/command-line.ts";
import type { ScenarioResult } from "./scenario/run-scenario.ts";
import { runSeeds, type SeedsResult } from "./scenario/run-seeds.ts";
import { describePlan } from "./scenario/shrink-run.ts";
import { readPlans } from "./scenario/kept-plans.ts";
import { runSeedsInParallel } from "./scenario/seed-pool.ts";
import { describeFacts, type LogLine } from "./world/ports.ts";
import type { TraceLine } from "./world/trace.ts";

const PROGRESS_MS = 2000;

/** Where plans are kept that are run before any seed. */
const PLANS_FOLDER = fileURLToPath(new URL("../plans", import.meta.url));

/** Where the command writes. */
export type Output = Readonly<Record<"stdout" | "stderr", { write(text: string): unknown }>>;

/** Runs the command and returns its exit status. */
export async function runCommand(output: Output, args: readonly string[]): Promise<number> {
  try {
    const parsed = parseSimulateArguments(args);
    if (parsed.isHelpWanted) return print(output, USAGE);
    if (parsed.isListWanted) {
      return print(
        output,
        BREAKABLE_RULES.map(({ name }) => `${name}: ${mutationOf(name).omission}\n`).join(""),
      );
    }
    return await simulate(output, withPlan(parsed), args);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    output.stderr.write(`${error.message}\n\n${USAGE}`);
    return 2;
  }
}

/** The arguments with the plan that they name. */
function withPlan(parsed: SimulateArguments): SimulateArguments {
  if (parsed.planPath === undefined) return parsed;
  try {
    const plan = parsePlan(readFileSync(parsed.planPath, "utf8"));
    return { ...parsed, plan, firstSeed: plan.seed, seedCount: 1 };
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new UsageError(`cannot use ${parsed.planPath}: ${why}`, { cause });
  }
}

function print(output: Output, text: string): number {
  output.stdout.write(text);
  return 0;
}

/** Runs the seeds: in processes of their own, if there is more than one and nobody wants to hear each line of a log. */
async function run(
  output: Output,
  parsed: SimulateArguments,
  args: readonly string[],
  onProgress: (seedCount: number, eventCount: number) => void,
): Promise<SeedsResult> {
  const { seedCount, isVerbose, jobCount = availableParallelism() } = parsed;
  if (seedCount > 1 && jobCount > 1 && !isVerbose) {
    return runSeedsInParallel({
      arguments: parsed,
      jobCount: Math.min(jobCount, seedCount),
      workerPath: fileURLToPath(new URL("seed-worker.js", import.meta.url)),
      workerArguments: args,
      onProgress,
    });
  }
  const simulator = await loadSimulator(parsed.brokenRules);
  return simulator.runSeeds({
    arguments: parsed,
    makeCluster: () => new simulator.MemberCluster(),
    onLog: isVerbose ? (line) => printLog(output, line) : undefined,
    onProgress,
  });
}

/** Runs the kept plans; the first that fails ends the command. They are of use to whoever runs many seeds as they come. */
async function runKeptPlans(output: Output, parsed: SimulateArguments): Promise<number> {
  const { seedCount, brokenRules, faults, plan: only, keptPlansPath = PLANS_FOLDER } = parsed;
  if (
    parsed.remoteCount > 0 ||
    parsed.cache !== undefined ||
    parsed.hasLane ||
    parsed.isFolder ||
    parsed.isForRest
  )
    return 0;
  if (seedCount === 1 || brokenRules.size > 0 || faults !== undefined || only !== undefined) return 0;
  const plans = readPlans(keptPlansPath);
  for (const { name, plan } of plans) {
    const planPath = join(keptPlansPath, `${name}.json`);
    const one = { ...parsed, plan, planPath, seedCount: 1, firstSeed: plan.seed };
    const { last } = await runSeeds({
      arguments: one,
      makeCluster: () => new MemberCluster(),
      onProgress: () => {},
    });
    if (last === undefined || last.violations.length === 0) continue;
    output.stdout.write(`the kept plan ${name} fails\n${describeViolations(last, one)}`);
    return 1;
  }
  output.stderr.write(`${plans.length} kept plans, 0 violations\n`);
  return 0;
}

/** Cuts the plan of a bad run down; the result takes the place of what ran. */
async function shrink(
  output: Output,
  last: ScenarioResult,
  parsed: SimulateArguments,
): Promise<ScenarioResult> {
  const { brokenRules, eventsMax } = parsed;
  const simulator = await loadSimulator(brokenRules);
  const { plan, runCount } = await simulator.shrinkRun(last, {
    eventsMax,
    makeCluster: () => new simulator.MemberCluster(),
    onSmaller: ({ faults, config }, count) =>
      output.stderr.write(`run ${count}: ${faults.length} faults, ${config.hostCount} members\n`),
  });
  output.stdout.write(`shrunk in ${runCount} runs to ${plan.faults.length} faults\n${describePlan(plan)}`);
  return { ...last, plan };
}

async function simulate(output: Output, parsed: SimulateArguments, args: readonly string[]): Promise<number> {
  if ((await runKeptPlans(output, parsed)) !== 0) return 1;
  const startedMs = performance.now();
  let toldMs = startedMs;
  const result = await run(output, parsed, args, (seedCount, eventCount) => {
    const nowMs = performance.now();
    if (parsed.isJson || nowMs - toldMs < PROGRESS_MS) return;
    toldMs = nowMs;
    const speed = Math.round((eventCount / (nowMs - startedMs)) * 1000);
    output.stderr.write(
      `${seedCount} of ${parsed.seedCount} seeds, ${eventCount} events, ${speed} events/s\n`,
    );
  });
  const seconds = (performance.now() - startedMs) / 1000;
  const { last } = result;
  const isBad = last !== undefined && last.violations.length > 0;
  if (last !== undefined)
    keep(output, isBad && parsed.isShrinkWanted ? await shrink(output, last, parsed) : last, parsed);
  const coverage = countCoverage(result.counters, parsed.isForRest ? REST_POINTS : undefined);
  output.stdout.write((parsed.isJson ? toJson : toText)(result, seconds, coverage));
  if (isBad && !parsed.isJson) output.stdout.write(describeViolations(last, parsed));
  return isBad || (parsed.isCoverageRequired && isCoverageMissing(output, coverage, result.seedCount))
    ? 1
    : 0;
}

/** Says which points were not met; true if there are any. */
function isCoverageMissing(output: Output, coverage: readonly CoverageCount[], seedCount: number): boolean {
  const missing = missingPoints(coverage, seedCount);
  for (const { name, what } of missing)
    output.stderr.write(`never happened in ${seedCount} seeds: ${name}: ${what}\n`);
  return missing.length > 0;
}

function row(count: number, name: string): string {
  return `  ${String(count).padStart(9)}  ${name}\n`;
}

function toText(
  { seedCount, eventCount, counters, last }: SeedsResult,
  seconds: number,
  coverage: readonly CoverageCount[],
): string {
  const isPoint = new Set(coverage.map(({ name }) => name));
  const others = counters.filter(([name]) => !isPoint.has(name)).map(([name, count]) => row(count, name));
  const points = coverage.map(({ name, frequency, what, count }) =>
    row(count, `${frequency.padEnd(6)}  ${name}: ${what}`),
  );
  const counts = [...others, "coverage:\n", ...points].join("");
  const speed = Math.round(eventCount / seconds);
  const violationCount = last?.violations.length ?? 0;
  return (
    `${counts}${seedCount} seeds, ${violationCount} violations, ${eventCount} events, ` +
    `${speed} events/s, last trace ${last?.traceHash ?? "none"}\n`
  );
}

function toJson(
  { seedCount, eventCount, counters, last }: SeedsResult,
  seconds: number,
  coverage: readonly CoverageCount[],
): string {
  const violations = last?.violations ?? [];
  return `${JSON.stringify({
    seedCount,
    eventCount,
    eventsPerSecond: Math.round(eventCount / seconds),
    lastSeed: last?.seed.toString(),
    lastTraceHash: last?.traceHash,
    violatingSeed: violations.length > 0 ? last?.seed.toString() : undefined,
    violations,
    counters: Object.fromEntries(counters),
    coverage: Object.fromEntries(coverage.map(({ name, count }) => [name, count])),
  })}\n`;
}

function describeViolations(last: ScenarioResult, parsed: SimulateArguments): string {
  const { seed, plan, violations, tail, virtualMs } = last;
  const { hostCount, damage } = plan.config;
  const kinds = [...new Set(plan.faults.map(({ kind }) => kind))].join(", ");
  return [
    `\nlast events of seed ${seed}, ${hostCount} members, ${virtualMs.toFixed(0)} virtual ms, damage: ${damage}:\n`,
    ...(parsed.isEventLogWanted ? [] : tail.map(describeLine)),
    `\n${plan.faults.length} faults: ${kinds}\n`,
    `\nviolations:\n`,
    ...violations.map(({ type, message }) => `  ${type}: ${message}\n`),
    `\nseed ${seed}: run it again with ${argumentsFor(seed, parsed)}\n`,
  ].join("");
}

function describeLine({ timeMs, process, what }: TraceLine): string {
  return `  ${timeMs.toFixed(3).padStart(12)}  ${process.padEnd(12)} ${what}\n`;
}

/** Writes down what was asked for of the last run. */
function keep(output: Output, { plan, history, tail }: ScenarioResult, parsed: SimulateArguments): void {
  const { historyPath, savePlanPath } = parsed;
  if (historyPath !== undefined && history !== undefined) writeFileSync(historyPath, formatHistory(history));
  if (savePlanPath === "-") output.stdout.write(formatPlan(plan));
  else if (savePlanPath !== undefined) writeFileSync(savePlanPath, formatPlan(plan));
  if (parsed.isEventLogWanted) for (const line of tail) output.stdout.write(describeLine(line));
}

/** Arguments that repeat one run. */
function argumentsFor(seed: bigint, parsed: SimulateArguments): string {
  const { membersMin, membersMax, brokenRules, faults, objects, chaosMs, eventsMax, planPath } = parsed;
  return [
    planPath === undefined ? `--seed ${seed} --members ${membersMin}..${membersMax}` : `--plan ${planPath}`,
    ...(brokenRules.size === 0 ? [] : [`--break ${[...brokenRules].join(",")}`]),
    ...(faults === undefined ? [] : [`--faults ${faults.join(",")}`]),
    ...(objects === undefined ? [] : [`--objects ${objects}`]),
    ...(parsed.snapshots === undefined ? [] : [`--snapshots ${parsed.snapshots}`]),
    ...(parsed.transactions === undefined ? [] : [`--transactions ${parsed.transactions}`]),
    ...(parsed.cache === undefined ? [] : [`--cache ${parsed.cache}`]),
    ...(parsed.isForRest ? ["--rest"] : []),
    ...(parsed.isFolder ? ["--folder"] : []),
    ...(parsed.hasLane ? ["--lane"] : []),
    ...(parsed.isForWatchers ? ["--watchers"] : []),
    ...(parsed.isForQueue ? ["--queue"] : []),
    ...(parsed.hasIds ? ["--ids"] : []),
    ...(parsed.remoteCount > 0 ? [`--clients ${parsed.remoteCount}`] : []),
    ...(parsed.hasMixedTimes ? ["--mixed-times"] : []),
    ...(chaosMs === undefined ? [] : [`--chaos ${chaosMs}`]),
    ...(eventsMax === undefined ? [] : [`--events ${eventsMax}`]),
  ].join(" ");
}

function printLog(output: Output, { timeMs, process: name, level, facts, message }: LogLine): void {
  output.stderr.write(
    `${timeMs.toFixed(3).padStart(12)} ${name.padEnd(12)} ${level.padEnd(5)} ${message} ${describeFacts(facts)}\n`,
  );
}
