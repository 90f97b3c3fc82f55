import { expect, test } from "vitest";
import { ACCOUNTS } from "../src/contend/books.ts";
import { Judge } from "../src/contend/judge.ts";
import type { Happening } from "../src/contend/notes.ts";

const BEGAN: Happening = { type: "began", activity: "count" };
const ENDED: Happening = { type: "ended", activity: "count" };
const KILLED: Happening = { type: "killed", isServer: false };
const MOVING: Happening = {
  type: "began",
  activity: "transfer",
  transfer: { checking: 0, savings: 0, amount: 5 },
};
const LOCKED: Happening = { type: "locked", token: "1" };

/** Notes are of the worker "a" at time 0 unless they say otherwise. All stored balances are 0. */
function faultsOf(
  notes: readonly (Happening & { worker?: string; atMs?: number })[],
  counts: Record<string, number> = {},
): string {
  const judge = new Judge();
  for (const note of notes) judge.take({ worker: "a", atMs: 0, ...note });
  const zeros = ACCOUNTS.map(() => 0);
  return judge
    .verdict({ counts: new Map(Object.entries(counts)), balances: { checking: zeros, savings: zeros } }, 2000)
    .faults.join();
}

test("an answered increment counts once, and an interrupted one at most once", () => {
  const passes = (notes: readonly Happening[]): number[] =>
    [0, 1, 2, 3].filter((count) => faultsOf(notes, { counter: count, "count/a": count }) === "");

  expect(passes([BEGAN, ENDED])).toEqual([1]);
  expect(passes([BEGAN, ENDED, BEGAN, KILLED])).toEqual([1, 2]);
  expect(faultsOf([BEGAN, ENDED], { "count/a": 1 })).toContain("the counter is 0");
});

test("an interrupted transfer is in the balances exactly if it is in the tally", () => {
  expect(faultsOf([MOVING, KILLED])).toBe("");
  expect(faultsOf([MOVING, KILLED], { "transfer/a": 1 })).toContain("the balances of checking");
});

test("a lock passes on only from a holder that let go or died, with a greater token", () => {
  const next = { type: "locked", token: "2", worker: "b" } as const;

  expect(faultsOf([LOCKED, KILLED, next])).toBe("");
  expect(faultsOf([LOCKED, next])).toContain("while a held it");
  expect(faultsOf([LOCKED, KILLED, next, { type: "unlocking" }])).toContain("still ran");
  expect(faultsOf([LOCKED, { type: "unlocking" }, LOCKED])).toContain("token 1 followed token 1");
});

test("a read has the increments that were answered, and the values that were read, before it began", () => {
  const read = (counter: number): Happening[] => [
    { type: "began", activity: "read" },
    { type: "read", counter },
  ];
  const counts = { counter: 1, "count/a": 1 };

  expect(faultsOf([BEGAN, ...read(0), ...read(1), ENDED], counts)).toBe("");
  expect(faultsOf([BEGAN, ENDED, ...read(0)], counts)).toContain("as 0 when 1 was known");
  expect(faultsOf([BEGAN, ...read(1), ...read(0), ENDED], counts)).toContain("as 0 when 1 was known");
});

test("a long wait is a fault, also if a kill ends it", () => {
  expect(faultsOf([BEGAN, { ...ENDED, atMs: 2001 }], { counter: 1, "count/a": 1 })).toContain("2001 ms");
  expect(faultsOf([BEGAN, { ...KILLED, atMs: 2001 }])).toContain("2001 ms");
});

test("a holder under a lease may lose its lock, but must not believe in it after a greater token", () => {
  const asks = { type: "began", activity: "lock" } as const;
  const grant = (worker: string, token: string) => [
    { ...asks, worker },
    { type: "granted", token, worker } as const,
  ];
  const [using, held] = [{ type: "using" }, { type: "still-held" }] as const;

  expect(faultsOf([...grant("a", "1"), ...grant("b", "2"), using])).toBe("");
  expect(faultsOf([...grant("a", "1"), using, ...grant("b", "2"), held])).toBe("");
  expect(faultsOf([asks, ...grant("b", "2"), { type: "granted", token: "1" }, using])).toBe("");
  expect(faultsOf([...grant("a", "1"), ...grant("b", "2"), using, held])).toContain("after token 2");
  expect(faultsOf([...grant("b", "2"), ...grant("a", "1")])).toContain("token 1 followed token 2");
  expect(faultsOf([...grant("b", "2"), ...grant("a", "2")])).toContain("granted twice");
});

test("watchers get each post once, in one order that agrees with the answers, and only durable ones", () => {
  const post = (worker: string) =>
    [
      { type: "began", activity: "watch", worker },
      { type: "ended", activity: "watch", worker },
    ] as const;
  const posts = ["a", "b", "a", "b", "a"].flatMap(post);
  const saw = (watcher: string, names: string): Happening[] =>
    names
      .split(" ")
      .map(([writer = "", number]) => ({ type: "saw", watcher, post: { writer, number: Number(number) } }));
  const faultsOfSeen = (names: string, stored = 3): string =>
    faultsOf([...posts, ...saw("w", names)], { "watch/a": stored, "watch/b": 2 });
  const [[beganA, endedA], [beganB, endedB]] = [post("a"), post("b")];
  const atOnce = [...post("c"), beganA, beganB, endedA, endedB];
  const tallies = { "watch/a": 1, "watch/b": 1, "watch/c": 1 };

  expect(faultsOfSeen("a1 b1 a2 b2 a3")).toBe("");
  expect(faultsOfSeen("b1 a2")).toBe("");
  expect(faultsOfSeen("a1 b1 a3")).toContain("after post 1 of that writer");
  expect(faultsOfSeen("a1 a1")).toContain("after post 1 of that writer");
  expect(faultsOfSeen("a1 b1 b2 a2")).toContain("without post 2 of a");
  expect(faultsOfSeen("a4")).toContain("before it was written");
  expect(faultsOfSeen("a3", 2)).toContain("the volume has lost");
  expect(faultsOf([...atOnce, ...saw("v", "c1 b1 a1")], tallies)).toBe("");
  expect(faultsOf([...atOnce, ...saw("v", "c1 b1 a1"), ...saw("w", "c1 a1 b1")], tallies)).toContain(
    "where another watcher saw post 1 of b",
  );
});
