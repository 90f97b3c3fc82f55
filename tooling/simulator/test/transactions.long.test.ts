import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { MemberCluster, parseSimulateArguments, planRun, runSeeds } from "../src/index.ts";
import type { Simulator } from "../src/load-simulator.ts";

const A_WHILE = { timeout: 300_000 };

const RULES = [
  ["gets-await-overdue", "cached"],
  ["round-orders-ranges", "served"],
] as const;

const without = await importMutants<Simulator>(
  new URL("../src/index.ts", import.meta.url),
  RULES.map(([rule]) => rule),
);

test.each([
  ["cached", "crash"],
  ["served", "crash-server"],
  ["split", "slow-links"],
])("transactions on %s ranges are serializable under the fault %s", A_WHILE, async (layout, fault) => {
  const args = ["--seeds", "2", "--transactions", layout, "--faults", fault, "--chaos", "2500"];

  const { last, counters } = await runSeeds({
    arguments: parseSimulateArguments(args),
    makeCluster: () => new MemberCluster(),
    onProgress: () => {},
  });

  expect(last?.violations).toEqual([]);
  expect(new Map(counters).get(`range-read-${layout}`)).toBeGreaterThan(0);
});

test.each(RULES)("without the rule %s, transactions have no serial order", A_WHILE, async (rule, layout) => {
  const mutant = without(rule);
  const args = ["--seeds", "12", "--transactions", layout, "--faults", "wall-jump", "--chaos", "2500"];

  const { last } = await mutant.runSeeds({
    arguments: parseSimulateArguments(args),
    makeCluster: () => new mutant.MemberCluster(),
    onProgress: () => {},
  });

  expect(last?.violations.map(({ type }) => type)).toEqual(["not-serializable"]);
});

test("items expire in some drawn runs, and in none in which a wall clock jumps", () => {
  const plans = Array.from({ length: 200 }, (_, seed) =>
    planRun(BigInt(seed), { membersMin: 2, membersMax: 5 }),
  );

  const expiring = plans.filter(({ config }) => config.transactions.isExpiring);

  expect(expiring.length).toBeGreaterThan(10);
  expect(expiring.flatMap(({ faults }) => faults).filter(({ kind }) => kind.startsWith("wall-"))).toEqual([]);
});
