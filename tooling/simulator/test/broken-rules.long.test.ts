import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { describePlan, parseSimulateArguments, planRun } from "../src/index.ts";
import type { Simulator } from "../src/load-simulator.ts";

const RULES = [
  ["splitter", "race-election"],
  ["commit-check", "pause-at-write"],
  ["check-next-term-only", "stumbling-election"],
  ["answer-before-commit", "pause"],
  ["metadata-outside-grant", "crash"],
] as const;

const without = await importMutants<Simulator>(new URL("../src/index.ts", import.meta.url), [
  ...RULES.map(([rule]) => rule),
  "adopt-from-the-top",
]);

test.each(RULES)("a cluster without the rule %s is found out soon", async (rule, fault) => {
  const { MemberCluster, runSeeds } = without(rule);
  const args = ["--seeds", "12", "--break", rule, "--faults", fault, "--chaos", "6000"];

  const { last } = await runSeeds({
    arguments: parseSimulateArguments(args),
    makeCluster: () => new MemberCluster(),
    onProgress: () => {},
  });

  expect(last?.violations).not.toEqual([]);
});

test("the plan of a run without a rule is shrunk to a few faults, and fails in the same way", async () => {
  const { MemberCluster, runPlan, shrinkRun } = without("adopt-from-the-top");
  const run = { makeCluster: () => new MemberCluster() };
  const wishes = { membersMin: 3, membersMax: 3, faults: ["crash-server", "slow-links"] as const };
  const drawn = planRun(3n, { ...wishes, chaosMs: 2500, objects: "none", snapshots: "none" });
  // The violation needs little load, and shrinking repeats the run twenty times.
  const config = {
    ...drawn.config,
    contenderCount: 0,
    lockerCount: 0,
    volume: { ...drawn.config.volume, termsMax: 64 },
    sessions: { ...drawn.config.sessions, callerCount: 0 },
    load: { ...drawn.config.load, thinkMaxMs: 200 },
  };
  const found = await runPlan({ ...drawn, config }, { cluster: new MemberCluster() });

  const { plan } = await shrinkRun(found, { ...run, runsMax: 20 });
  const again = await runPlan(plan, { ...run, cluster: new MemberCluster() });

  expect(found.violations).not.toEqual([]);
  expect(plan.faults.length).toBeLessThanOrEqual(3);
  expect(again.violations.map(({ type }) => type)).toContain(found.violations[0]?.type);
  expect(describePlan(plan).split("\n")).toHaveLength(plan.faults.length + 2);
});
