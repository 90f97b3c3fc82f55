import { importMutant } from "@holdfast/mutants";
import { expect, test } from "vitest";
import {
  datasetRange,
  LOCK_FAMILIES_MAX,
  LockRanges,
  overtakers,
  releaseAll,
  spanLockOf,
  userKey,
} from "@holdfast/item-store/internal";
import { contents, DATASET, fromText, key, openMember, Server, text } from "./world.ts";
import type { ItemStore } from "../src/index.ts";
import { Spans } from "../src/routing/spans.ts";
import { RequestBudget } from "../src/routing/request-budget.ts";
import { getAfterOvertakenScan, NotingLocks } from "./span-rig.ts";

const WHOLE = datasetRange(DATASET);

async function withItem(): Promise<{ store: ItemStore; locks: NotingLocks }> {
  const server = new Server();
  const locks = new NotingLocks(server, 11n);
  const { store } = openMember(server, 11n, { ports: { locks } });
  await store.transact([{ key: key("p"), value: text("1") }]);
  locks.takeAsked();
  return { store, locks };
}

test("a scan of a dataset asks for one lock, and a repeated one asks for none", async () => {
  const { store, locks } = await withItem();

  expect(await contents(store, WHOLE)).toEqual([["p", "1"]]);
  expect(locks.takeAsked()).toEqual(["0-255"]);

  locks.tryCount = 0;
  await contents(store, WHOLE);
  expect([locks.takeAsked(), locks.tryCount]).toEqual([[], 2]);
});

test.each([false, true])(
  "the first item of a sparse dataset takes two locks, in reverse: %s",
  async (isReverse) => {
    const { store, locks } = await withItem();

    for (const _ of [1, 2])
      expect(await contents(store, WHOLE, { limit: 1, isReverse })).toEqual([["p", "1"]]);

    expect(locks.takeAsked()).toEqual([isReverse ? "255" : "0", "0-255"]);
  },
);

test("a transaction that reads a whole dataset and writes in it takes one span", async () => {
  const { store, locks } = await withItem();

  await store.transaction(async (transaction) => {
    const cursor = transaction.scanLiving({ range: WHOLE, isReverse: false, limit: Infinity });
    while ((await cursor.read()).length > 0);
    transaction.put(key("a"), text("2"));
  });

  expect(locks.takeAsked()).toEqual(["0-255", "97"]);
});

test("spans go around the ranges of writers, and a scan with a limit stops before those it does not need", async () => {
  const { store, locks } = await withItem();
  locks.written = [120, 123];

  await contents(store, WHOLE, { limit: 1 });
  expect(locks.takeAsked()).toEqual(["0", "0-119", "124-255"]);

  await contents(store, WHOLE);
  expect(locks.takeAsked()).toEqual(["120", "121", "122", "123"]);
});

test("one span replaces many locks when their writers have finished", async () => {
  const { store, locks } = await withItem();
  locks.written = Array.from({ length: 16 }, (_, index) => 48 + index);
  await contents(store, WHOLE);
  locks.written = [];
  await contents(store, WHOLE);

  locks.tryCount = 0;
  await contents(store, { start: key("0"), end: key("?") });

  expect(locks.takeAsked().at(-1)).toBe("0-255");
  expect(locks.tryCount).toBeLessThanOrEqual(16 + 1);
});

test("no lock is asked for over a range that a call excepts", async () => {
  const [server, ranges] = [new Server(), new LockRanges(() => 0)];
  const locks = new NotingLocks(server, 11n);
  const except = [key("c"), key("a"), userKey(DATASET + 1n, text("x"))].map((each) => ranges.of(each));

  releaseAll(
    await new Spans(locks, ranges, new RequestBudget()).acquire({
      wanted: new Map(),
      scanned: [WHOLE],
      except,
    }),
  );

  expect(locks.takeAsked()).toEqual(["0-96", "100-255", "98"]);
});

test("a scan that keeps losing its span ends with single locks (W18)", async () => {
  const { store, locks } = await withItem();
  const { tryAcquire } = locks;
  locks.tryAcquire = (range, mode) =>
    range.start[0] === WHOLE.start[0] ? tryAcquire(range, mode) : undefined;

  expect(await contents(store, WHOLE)).toEqual([["p", "1"]]);
  expect(locks.takeAsked()).toHaveLength(256);
});

test("a scan that has lost its span leaves no replaced value in the cache (W19)", async () => {
  const mutant = await importMutant<{ getAfterOvertakenScan: typeof getAfterOvertakenScan }>(
    new URL("span-rig.ts", import.meta.url),
    ["lost-span-ends-caching"],
  );

  expect([await getAfterOvertakenScan(), await mutant.getAfterOvertakenScan()]).toEqual(["new", "old"]);
});

test("a write under a span does not pass the waiting transaction that holds the span", () => {
  const ranges = new LockRanges(() => 0);
  const span = { range: spanLockOf(key("a"), { first: 97, last: 99 }), validFrom: 0, completeFrom: 0 };
  const queue = [span, ranges.of(key("b")), ranges.of(key("d"))].map((lock) => ({
    submission: { locks: [new Map([[lock, { writeSeq: 0n, release: () => {} }]])] },
  }));

  expect(overtakers(queue, () => true).map((queued) => queue.indexOf(queued))).toEqual([2]);
});

test("a transaction loses no update while its member uses more datasets than it keeps ready", async () => {
  const server = new Server();
  const [one, other] = [openMember(server, 11n).store, openMember(server, 12n).store];
  await other.transact([{ key: key("n"), value: text("1") }]);
  let runCount = 0;

  await one.transaction(async (transaction) => {
    const count = Number(fromText(await transaction.get(key("n"))));
    if ((runCount += 1) === 1) {
      for (let index = 1; index <= LOCK_FAMILIES_MAX; index += 1)
        one.tryGet(userKey(DATASET + BigInt(index), text("a")));
      await other.transact([{ key: key("n"), value: text("2") }]);
    }
    transaction.put(key("n"), text(`${count + 1}`));
  });

  expect(fromText(await other.get(key("n")))).toBe("3");
});
