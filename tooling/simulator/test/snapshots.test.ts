import { expect, test } from "vitest";
import {
  checkMoment,
  type HistoryOperation,
  MemberCluster,
  parseSimulateArguments,
  planRun,
  RandomStream,
  runScenario,
  STAMP_KEY,
  StampedStates,
} from "../src/index.ts";

function write(k: string, v: string | undefined, [calledAt, returnedAt]: [number, number]): HistoryOperation {
  const call = v === undefined ? { f: "delete" } : { f: "write", v };
  const outcome = returnedAt === Infinity ? "info" : "ok";
  return { ...call, id: calledAt, c: calledAt, k, calledAt, returnedAt, outcome, out: null };
}

const HISTORY = [
  write("y", "y1", [1, 2]),
  write("x", "x1", [3, 4]),
  write("x", "x2", [5, Infinity]),
  { ...write("x", undefined, [6, 7]), f: "read", out: "x2" },
  write("y", undefined, [8, 9]),
];

test.each([
  ["nothing", [0, 10], { x: undefined, y: undefined }, true],
  ["the first write alone", [0, 10], { x: undefined, y: "y1" }, true],
  ["an unanswered write and a later deletion", [0, 10], { x: "x2", y: undefined }, true],
  [
    "the second write alone, or a deletion without what was read before it",
    [0, 10],
    { x: "x1", y: undefined },
    false,
  ],
  ["less than was answered before its call", [4.5, 10], { x: undefined }, false],
  ["a write that began after its answer", [0, 2.5], { x: "x1" }, false],
  ["a value that nobody wrote", [0, 10], { x: "x3" }, false],
] as const)("the judge of moments decides on a snapshot that has %s", (_, [from, until], values, isRight) => {
  const complaint = checkMoment(HISTORY, { from, until }, new Map(Object.entries(values)));

  expect(complaint === undefined).toBe(isRight);
});

test("no part of a stamped state passes for a whole one", () => {
  const states = new StampedStates();
  const items = [...states.drawWrites(undefined, new RandomStream(1n, "test"))].filter(([, value]) => value);

  expect(states.judge(new Map(items))).toBeUndefined();
  expect(states.judge(new Map(items.slice(0, -1)))).toMatch(/is absent/);
  expect(states.judge(new Map(items.filter(([key]) => key !== STAMP_KEY)))).toMatch(/without a stamp/);
});

test("a broken rule runs without snapshots unless they are asked for", () => {
  expect(parseSimulateArguments(["--break", "splitter"]).snapshots).toBe("none");
  expect(parseSimulateArguments(["--break", "splitter", "--snapshots", "cuts"]).snapshots).toBe("cuts");
  expect(() => parseSimulateArguments(["--snapshots", "all"])).toThrow("none, cuts, copies, both");
});

test("each run that is mainly about snapshots has both loads, and kills a member and the server", () => {
  for (let seed = 1n; seed <= 20n; seed++) {
    const { config, faults } = planRun(seed, { membersMin: 2, membersMax: 5, snapshots: "mainly" });

    expect(Math.min(config.snapshots.cutClientCount, config.snapshots.copyClientCount)).toBeGreaterThan(0);
    expect(faults.filter(({ atMs }) => atMs < config.chaosMs).map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(["crash", "crash-server"]),
    );
  }
});

test("snapshots and copies stay right while a member and the server crash", async () => {
  const { violations, counters } = await runScenario({
    seed: 2n,
    membersMin: 3,
    membersMax: 3,
    snapshots: "mainly",
    chaosMs: 800,
    cluster: new MemberCluster(),
  });

  expect(violations).toEqual([]);
  expect(counters.map(([name]) => name)).toEqual(
    expect.arrayContaining(["fault crash", "snapshot-read", "snapshot-destroyed", "state-written"]),
  );
});
