/* The rules of the lane (D43 to D47, docs/internals/protocols/lane.md). */
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as plays from "./lane-plays.ts";
import { addOne, laneRig } from "./lane-rig.ts";

const ONCE = [1, "1"];

const RULES: readonly (readonly [string, keyof typeof plays, readonly unknown[], ...string[]])[] = [
  ["a call counts once if the server dies before its entry (D43)", "deathBeforeEntry", ONCE],
  [
    "a call counts once if the server dies after its entry (D43, D44)",
    "deathAfterEntry",
    ONCE,
    "lane-slot",
    "lane-one-term",
  ],
  ["an evicted caller finds its verdict in its receipt (D43)", "evictedAfterEntry", ONCE, "lane-receipt"],
  ["a call counts once if its socket breaks (D44)", "brokenSocket", ONCE, "lane-repeats-answer"],
  ["a call counts once if it is repeated during its commit (D44)", "slowJournal", ONCE],
  [
    "a late answer is not taken for the next one (D44)",
    "lateAnswer",
    [1, "1", 2, "2"],
    "lane-answer-matches",
  ],
  [
    "a request that arrives after its successor is ignored (D44)",
    "lateRequest",
    ["new"],
    "lane-ignores-older",
  ],
  [
    "a waiting call ends with its caller's eviction (D45)",
    "evictedWhileWaiting",
    ["0"],
    "lane-caller-present",
  ],
  [
    "a call is declined while another member has its lock (D45)",
    "lockElsewhere",
    ["general", "later"],
    "lane-locks-keys",
  ],
  [
    "a watched and an unwatched dataset share the lane (D45)",
    "watchedBesideUnwatched",
    ["lane", "lane", "counter=first", "counter=watched"],
    "lane-locks-log",
  ],
  [
    "a call is declined at a key that has a turn (D45)",
    "putInTurn",
    [2, "lane", "general"],
    "lane-respects-reservations",
  ],
  [
    "a round overtakes a transaction that has read its key (D45)",
    "putInTransaction",
    ["lane", "10"],
    "lane-overtakes",
  ],
  [
    "the increments of one round add up (D46)",
    "incrementsOfOneRound",
    [new Set([1, 2]), "2"],
    "lane-adds-to-round",
  ],
  [
    "an increment does not pass a write in the commit queue (D46)",
    "incrementBehindQueue",
    ["11"],
    "lane-sees-queue",
  ],
  [
    "a counter that is not in memory keeps its value (D46)",
    "coldCounter",
    [41, "41"],
    "lane-declines-unknown",
  ],
  ["a counter whose owner has left begins anew (D46)", "counterOfGoneOwner", [1], "lane-declines-ephemeral"],
  ["a used secret opens no lane (D47)", "usedSecret", ["0"], "lane-secret-once"],
  ["only the right secret is answered (D47)", "wrongSecret", [false, true], "lane-member-proves"],
  [
    "a peer without the server's secret gets no request (D47)",
    "wrongProof",
    ["0 requests", ...ONCE],
    "lane-server-proves",
  ],
];

const without = await importMutants<typeof plays>(
  new URL("lane-plays.ts", import.meta.url),
  RULES.flatMap(([, , , ...rules]) => rules),
);

test.for(RULES)("%s", async ([, play, seen, ...rules]) => {
  expect(await { ...plays }[play]()).toEqual(seen);
  for (const rule of rules) expect(await without(rule)[play]()).not.toEqual(seen);
});

test.each([
  ["a request that is too long", "out", 3],
  ["a request with no such slot", "out", 20],
  ["a request with unknown flags", "out", 21],
  ["a request with a key of no dataset", "out", 30],
  ["an answer that is too long", "in", 3],
  ["an answer whose verdict is cut off", "in", 12],
] as const)("%s ends the socket with a warning, and the call counts once", async (_, way, offset) => {
  const { crowd, server, one, wire, filters } = await laneRig();
  const sentCount = wire.sent.length;
  filters[way] = (bytes) => bytes.with(offset, 0xff);

  expect([await crowd.finish(addOne(one)), await crowd.finish(addOne(one))]).toEqual([1, 2]);

  expect((way === "out" ? server : one).host.events).toContain("lane.malformed");
  expect(wire.sent).toHaveLength(sentCount + 1);
});
