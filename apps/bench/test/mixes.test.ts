import { expect, test } from "vitest";
import { CheckedCalls } from "../src/mixes/calls.ts";
import { Histogram, p99Of } from "../src/mixes/histogram.ts";
import { contentOf, keysOf, valueOf } from "../src/mixes/items.ts";
import { ratesOf, SecondsCounter, timelineOf } from "../src/mixes/seconds.ts";
import type { Item, Store } from "../src/mixes/stores.ts";
import { Witness, WRITERS_LIMIT } from "../src/mixes/witness.ts";

/** The calls to a store in memory with one key, after `faults` have replaced some of its methods. */
async function callsWith(faults: Partial<Store>): Promise<CheckedCalls> {
  let items: readonly Item[] = [];
  const store: Store = {
    isFresh: true,
    get: () => items[0]?.value,
    put: (key, value) => (items = [{ key, value }]),
    putAll: (all) => (items = all),
    scan: (from) => items.filter(({ key }) => key >= from),
    update: () => expect.unreachable(),
    close: () => undefined,
  };
  const calls = new CheckedCalls({ ...store, ...faults }, { shape: "session", count: 1 }, 1);
  await calls.load();
  calls.prepareScans();
  return calls;
}

const OF_ANOTHER_KEY = valueOf({ index: 7, stamp: 0, updatesCount: 0 });

test("keys have their shape and are distinct", () => {
  expect(keysOf("session")(0)).toMatch(/^sess:[\da-f]{24}$/);
  expect(keysOf("uuid")(0)).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/);
  expect(new Set(Array.from(Array(10_000).keys(), keysOf("uuid"))).size).toBe(10_000);
});

test("a wrong byte anywhere in a value is noticed", () => {
  const content = { index: 3, stamp: 257, updatesCount: 1 };
  const value = valueOf(content);

  expect(contentOf(value)).toEqual(content);
  for (const place of value.keys())
    expect(() => contentOf(value.map((byte, at) => (at === place ? byte ^ 1 : byte)))).toThrow("not whole");
});

test.each<{ faults: Partial<Store>; call: "get" | "scan" | "audit"; complaint: string }>([
  { faults: { get: () => undefined }, call: "get", complaint: "missing" },
  { faults: { get: () => OF_ANOTHER_KEY }, call: "get", complaint: "another key" },
  { faults: { put: () => undefined }, call: "get", complaint: "stale" },
  { faults: { put: () => undefined }, call: "scan", complaint: "stale" },
  { faults: { scan: () => [] }, call: "scan", complaint: "begins elsewhere" },
  { faults: { scan: (key) => [{ key, value: OF_ANOTHER_KEY }] }, call: "scan", complaint: "another key" },
  { faults: { scan: () => [] }, call: "audit", complaint: "0 of 1 items" },
])("a wrong result of $call ends the run: $complaint", async ({ faults, call, complaint }) => {
  const [sound, faulty] = [await callsWith({}), await callsWith(faults)];
  await Promise.all([sound.put(), faulty.put()]);

  await sound[call]();
  await expect(faulty[call]()).rejects.toThrow(complaint);
});

test("a replaced value of another writer is stale, except for a call that began before that was known", () => {
  const witness = new Witness(1, 1);
  const [older, newer] = [5 * WRITERS_LIMIT + 2, WRITERS_LIMIT + 3];
  witness.saw(0, older, witness.time);
  const before = witness.time;

  expect(witness.saw(0, newer, witness.time)).toBe(true);
  expect(witness.saw(0, older, witness.time)).toBe(false);
  expect(witness.saw(0, older, before)).toBe(true);
});

test("the p99 is that of the calls of all processes, within 4 %", () => {
  const [quick, slow] = [new Histogram(), new Histogram()];
  for (let call = 0; call < 980; call += 1) quick.add(0.01);
  for (let ms = 1; ms <= 20; ms += 1) slow.add(ms);

  const p99 = p99Of([quick.durations(), slow.durations()]);

  expect(p99).toBeGreaterThanOrEqual(10);
  expect(p99).toBeLessThan(10.4);
});

test("a second without calls has the rate 0, and an incomplete last second has none", () => {
  const [first, other] = [new SecondsCounter(500), new SecondsCounter(500)];
  for (const nowMs of [500, 1499, 2500, 3600]) first.add(nowMs);
  other.add(700);

  expect(ratesOf([first.counts, other.counts], 3500)).toEqual([3, 0, 1]);
});

test("the mean covers the first 20 seconds, or the whole of a shorter run", () => {
  const rising = Array.from({ length: 30 }, (_, second) => second);

  expect(timelineOf("long", [rising])).toMatchObject({ runs: [rising], mean: 9.5, meanSeconds: 20 });
  expect(timelineOf("short", [[2, 4]])).toMatchObject({ mean: 3, meanSeconds: 2 });
  expect(timelineOf("no whole second", [[]])).toBeUndefined();
});
