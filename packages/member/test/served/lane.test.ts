/* D43 to D47 (docs/internals/protocols/lane.md). */
import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as plays from "./lane-plays.ts";
import { addOne, laneRig } from "./lane-rig.ts";

const ONCE = [1, "1"];

const RULES: readonly (readonly [string, keyof typeof plays, readonly unknown[], ...string[]])[] = [
  ["D43: a call counts once if the server dies before its entry", "deathBeforeEntry", ONCE],
  [
    "D43, D44: a call counts once if the server dies after its entry",
    "deathAfterEntry",
    ONCE,
    "lane-slot",
    "lane-one-term",
  ],
  ["D43: an evicted caller finds its verdict in its receipt", "evictedAfterEntry", ONCE, "lane-receipt"],
  ["D44: a call counts once if its socket breaks", "brokenSocket", ONCE, "lane-repeats-answer"],
  ["D44: a call counts once if it is repeated during its commit", "slowJournal", ONCE],
  ["D44: a late answer is not taken for the next one", "lateAnswer", [1, "1", 2, "2"], "lane-answer-matches"],
  [
    "D44: a request that arrives after its successor is ignored",
    "lateRequest",
    ["new"],
    "lane-ignores-older",
  ],
  [
    "D45: a waiting call ends with its caller's eviction",
    "evictedWhileWaiting",
    ["0"],
    "lane-caller-present",
  ],
  [
    "D45: a call is declined while another member has its lock",
    "lockElsewhere",
    ["general", "later"],
    "lane-locks-keys",
  ],
  [
    "D45: a watched and an unwatched dataset share the lane",
    "watchedBesideUnwatched",
    ["lane", "lane", "counter=first", "counter=watched"],
    "lane-locks-log",
  ],
  [
    "D45: a call is declined at a key that has a turn",
    "putInTurn",
    [2, "lane", "general"],
    "lane-respects-reservations",
  ],
  [
    "D45: a round overtakes a transaction that has read its key",
    "putInTransaction",
    ["lane", "10"],
    "lane-overtakes",
  ],
  [
    "D46: the increments of one round add up",
    "incrementsOfOneRound",
    [new Set([1, 2]), "2"],
    "lane-adds-to-round",
  ],
  [
    "D46: an increment does not pass a write in the commit queue",
    "incrementBehindQueue",
    ["11"],
    "lane-sees-queue",
  ],
  [
    "D46: a counter that is not in memory keeps its value",
    "coldCounter",
    [41, "41"],
    "lane-declines-unknown",
  ],
  ["D46: a counter whose owner has left begins anew", "counterOfGoneOwner", [1], "lane-declines-ephemeral"],
  ["D47: a used secret opens no lane", "usedSecret", ["0"], "lane-secret-once"],
  ["D47: only the right secret is answered", "wrongSecret", [false, true], "lane-member-proves"],
  [
    "D47: a peer without the server's secret gets no request",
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
