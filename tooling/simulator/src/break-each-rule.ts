/*
 * The `mutants` command: breaks one safety rule after the other, and fails unless the simulator notices each.
 */
import { loadSimulator } from "./load-simulator.ts";
import { type Sweep, sweepCrashes } from "./sweep/crash-sweep.ts";
import { BREAKABLE_RULES, type BreakableRule } from "./scenario/broken-rules.ts";
import { parseSimulateArguments } from "./scenario/command-line.ts";
import type { ScenarioResult } from "./scenario/run-scenario.ts";

/** Several times the seeds that the best hidden rule needs: any change of the code gives each seed another run. */
const SEEDS_MAX = 200;

process.exitCode = await main(process.argv.slice(2));

async function main(names: readonly string[]): Promise<number> {
  const unknown = names.find((name) => !BREAKABLE_RULES.some((rule) => rule.name === name));
  if (unknown !== undefined) {
    process.stderr.write(`there is no rule ${unknown}: simulate --break list names them\n`);
    return 2;
  }
  const rules = BREAKABLE_RULES.filter(({ name }) => names.length === 0 || names.includes(name));
  let caughtCount = 0;
  for (const rule of rules) {
    const finding = await (rule.sweep === undefined ? findViolation(rule) : findCrash(rule.name, rule.sweep));
    if (finding !== undefined) caughtCount += 1;
    process.stdout.write(`${rule.name}: ${finding ?? `NOT CAUGHT in ${SEEDS_MAX} seeds`}\n`);
  }
  process.stdout.write(`${caughtCount} of ${rules.length} broken rules caught\n`);
  return caughtCount === rules.length ? 0 : 1;
}

/** Describes the first violation without the rule, and the arguments that repeat it. */
async function findViolation({ name, aim = [] }: BreakableRule): Promise<string | undefined> {
  const last = await lastRun(new Set([name]), ["--seeds", String(SEEDS_MAX), ...aim]);
  const violation = last?.violations[0];
  if (last === undefined || violation === undefined) return undefined;
  const words = ["--seed", String(last.seed), ...aim];
  // A fault of the intact code must not count as the catch.
  const own = (await lastRun(new Set(), words))?.violations[0];
  if (own !== undefined) throw new Error(`${words.join(" ")} fails with all rules intact: ${own.message}`);
  const [summary] = violation.message.split("\n");
  return `${words.join(" ")}\n  ${violation.type}: ${summary}`;
}

/** The same for a rule that a sweep of crashes shows. */
async function findCrash(name: string, first: Sweep): Promise<string | undefined> {
  const mutant = await loadSimulator(new Set([name]));
  for (let seed = first.seed; seed < first.seed + BigInt(SEEDS_MAX); seed += 1n) {
    const sweep = { ...first, seed };
    const [violation] = (await mutant.sweepCrashes(sweep)).last.violations;
    if (violation === undefined) continue;
    const words = `crashes ${sweep.operation} ${sweep.victim} ${sweep.moment}, with seed ${seed}`;
    const [own] = (await sweepCrashes(sweep)).last.violations;
    if (own !== undefined) throw new Error(`${words} fails with all rules intact: ${own.message}`);
    return `${words}\n  ${violation.type}: ${violation.message}`;
  }
  return undefined;
}

async function lastRun(
  broken: ReadonlySet<BreakableRule["name"]>,
  words: readonly string[],
): Promise<ScenarioResult | undefined> {
  const simulator = await loadSimulator(broken);
  const { last } = await simulator.runSeeds({
    // As with --break, only the aim of a rule brings these loads in.
    arguments: parseSimulateArguments([
      "--objects=none",
      "--snapshots=none",
      "--transactions=none",
      ...words,
    ]),
    makeCluster: () => new simulator.MemberCluster(),
    onProgress: () => {},
  });
  return last;
}
