import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { MemberCluster, parseSimulateArguments, planRun, runSeeds } from "../src/index.ts";
import type { Simulator } from "../src/load-simulator.ts";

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
])("transactions on %s ranges are serializable under the fault %s", async (layout, fault) => {
  let readCount = 0;

  // Not each seed brings a range into this state.
  for (let seed = 1; seed <= 2 || (readCount === 0 && seed <= 12); seed += 1) {
    const args = ["--seed", String(seed), "--transactions", layout, "--faults", fault, "--chaos", "2500"];
    const { last, counters } = await runSeeds({
      arguments: parseSimulateArguments(args),
      makeCluster: () => new MemberCluster(),
      onProgress: () => {},
    });
    expect(last?.violations).toEqual([]);
    readCount += new Map(counters).get(`range-read-${layout}`) ?? 0;
  }

  expect(readCount).toBeGreaterThan(0);
});

test.each(RULES)("without the rule %s, transactions have no serial order", async (rule, layout) => {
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
