import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as intact from "../src/index.ts";
import type { Simulator } from "../src/load-simulator.ts";

const without = await importMutants<Simulator>(new URL("../src/index.ts", import.meta.url), [
  "client-writes-once",
  "member-checks-rights",
]);

function simulate(simulator: Simulator, args: string): Promise<intact.SeedsResult> {
  return simulator.runSeeds({
    arguments: simulator.parseSimulateArguments(`--clients 3 --members 3 --chaos 4000 ${args}`.split(" ")),
    makeCluster: () => new simulator.MemberCluster(),
    onProgress: () => {},
  });
}

test("clients without the disk go on through other members, and one seed gives one run", async () => {
  const { last, counters } = await simulate(
    intact,
    "--seeds 2 --twice 1 --faults crash,halves,reset-streams",
  );

  expect(last?.violations).toEqual([]);
  expect(counters.map(([name]) => name)).toEqual(
    expect.arrayContaining([
      "remote increment",
      "remote transaction",
      "remote session replaced",
      "remote ERR_HOLDFAST_OUTCOME_UNKNOWN",
      "remote ERR_HOLDFAST_CLIENT_DENIED",
    ]),
  );
});

test("a client that repeats a write through the next member is found out", async () => {
  const { last } = await simulate(without("client-writes-once"), "--seeds 20 --faults one-way");

  expect(last?.violations.map(({ type }) => type)).toContain("not-linearizable");
});

test("a member that does not check rights is found out", async () => {
  const { last } = await simulate(without("member-checks-rights"), "--faults wall-jump");

  expect(last?.violations[0]?.message).toMatch(/^a client that may only read has written/);
});
