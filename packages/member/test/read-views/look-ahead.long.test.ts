import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import * as plays from "./look-ahead-plays.ts";
import { gatherIn, numbered, STATES } from "./ranges.ts";

const { COUNTS, login, putSessions } = plays;

type Plays = typeof plays;

const RULES = [
  [
    "a member commits no transaction before the ends that it saw (Z13)",
    (each: Plays) => each.endedEarly,
    "cached",
    "commit-awaits-ends",
  ],
  [
    "the server commits no transaction before the ends that it saw (Z13)",
    (each: Plays) => each.endedEarly,
    "served",
    "round-awaits-ends",
  ],
  [
    "no item is renewed behind a transaction that saw it ended (Z14)",
    (each: Plays) => each.renewedAfterEnd,
    "cached",
    "held-commits-are-later",
  ],
] as const;

const without = await importMutants<Plays>(
  new URL("look-ahead-plays.ts", import.meta.url),
  RULES.map((rule) => rule[3]),
);

test.each(RULES)("%s", async (_name, play, state, rule) => {
  expect(await play(plays)(state)).toBe(0);
  expect(await play(without(rule))(state)).toBeGreaterThan(0);
});

test.each(STATES.flatMap((state) => Object.entries(COUNTS).map(([call, count]) => ({ state, call, count }))))(
  "a transaction commits although the items of its $call keep expiring, in a $state range",
  async ({ state, count }) => {
    const { crowd, one } = await gatherIn(state);
    const living = await putSessions(crowd, one);
    const before = living();

    const found = await crowd.finish(login(crowd, one.items, count));

    expect(living()).toBeGreaterThan(0);
    expect(found).toBeGreaterThanOrEqual(living());
    expect(found).toBeLessThan(before);
  },
);

test("transactions of all members commit among expiring items and plain writers, and each sees those before it", async () => {
  const { crowd, one, other } = await gatherIn("served");
  const living = await putSessions(crowd, one);
  const writing = crowd.repeat(1500, () => other.items.put("s1:other", "0"), 10);

  const places = await crowd.each(({ items, number }) =>
    items.transaction(async (transaction) => {
      await transaction.count({ prefix: "s1:" });
      const place = await transaction.count({ prefix: "s1:place/" });
      await crowd.sleep(30);
      transaction.put(`s1:place/${number}`, "");
      return place;
    }),
  );

  expect(places.toSorted((a, b) => a - b)).toEqual([0, 1, 2]);
  expect(living()).toBeGreaterThan(0);
  await crowd.finish(writing);
});

test("a run that has looked ahead and writes nothing reports no end before its time", async () => {
  const { crowd, one } = await gatherIn("cached");
  const living = await putSessions(crowd, one);
  let runsCount = 0;

  const found = await crowd.finish(
    one.items.transaction(async (transaction) => {
      runsCount += 1;
      const count = await COUNTS.count(transaction);
      if (runsCount > 2) return count;
      await crowd.sleep(30);
      transaction.put("s1:login", "");
      return count;
    }),
  );

  expect(found).toBeGreaterThanOrEqual(living());
});

test("the deletion of an expired item does not make a transaction over its range run again", async () => {
  const { crowd, one } = await gatherIn("cached");
  const permanent = numbered("s1:", 2000).map((key) => ({ key, value: "" }));
  await crowd.finish(one.items.batch([...permanent, { key: "s1:old", value: "", expiresMs: 10 }]));
  await crowd.finish(crowd.sleep(20));
  const deletions: Promise<void>[] = [];

  await crowd.finish(
    one.items.transaction(async (transaction) => {
      transaction.put("s2:count", String(await transaction.count({ prefix: "s1:" })));
      deletions.push(
        one.items.transaction(async (reaping) => {
          if ((await reaping.get("s1:old")) === undefined) reaping.delete("s1:old");
        }),
      );
    }),
  );

  expect(await crowd.finish(Promise.all(deletions))).toHaveLength(1);
});
