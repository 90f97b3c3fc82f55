import { importMutants } from "@holdfast/mutants";
import { expect, test } from "vitest";
import { type Contender, gather } from "../served/crowd.ts";
import { listed } from "../snapshots/past-rig.ts";
import * as plays from "./span-plays.ts";

const RULES = [
  [
    "a scan sees a write under its former span (W17)",
    "writer-revokes-spans",
    "scanAfterWrite",
    ["k=new"],
    [],
  ],
  [
    "a scan sees what a writer has not flushed (W17)",
    "span-avoids-writers",
    "scanBesideWriter",
    ["k=new"],
    [],
  ],
  [
    "a get returns nothing that was scanned under a lost span (W19)",
    "span-caches-nothing",
    "getAfterScan",
    "new",
    "old",
  ],
] as const;

const original = { ...plays };
const without = await importMutants<typeof plays>(
  new URL("span-plays.ts", import.meta.url),
  RULES.map(([, rule]) => rule),
);

test.each(RULES)("%s, unless %s is broken", async (_, rule, play, right, wrong) => {
  expect(await original[play]()).toEqual(right);
  expect(await without(rule)[play]()).toEqual(wrong);
});

test("a write under a span is seen after a fail-over (W17)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.finish(one.items.count());
  await crowd.finish(server.member.close());

  await crowd.finish(other.items.put("k", "new"));

  expect(await crowd.finish(listed(one.items.scan()))).toEqual(["k=new"]);
});

test("members that count a dataset and add to it in transactions all finish, each with another count (W18)", async () => {
  const { crowd, one } = await gather();
  const add = ({ items, number }: Contender, round: number): Promise<number> =>
    items.transaction(async (transaction) => {
      const count = await transaction.count();
      transaction.put(String.fromCharCode(48 + 20 * round + 5 * number), "");
      return count;
    });

  const counts = await crowd.each(async (member) => [
    await add(member, 0),
    await add(member, 1),
    await add(member, 2),
  ]);

  expect(new Set(counts.flat()).size).toBe(9);
  expect(await crowd.finish(one.items.count())).toBe(9);
});

test("a write to one prefix costs a scanner neither its other spans nor its cached gets", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.finish(other.items.put("k", "1"));
  await crowd.finish(Promise.all([one.items.count(), one.items.get("a")]));
  await crowd.finish(other.items.put("k", "2"));
  server.loop.block();
  const sinceMs = crowd.world.clock.now();

  await crowd.finish(Promise.all([one.items.count({ from: "l" }), one.items.get("a")]));

  expect(crowd.world.clock.now() - sinceMs).toBeLessThan(20);
});

test("repeated scans of 150 datasets in turn need no server", async () => {
  const { crowd, server, one } = await gather();
  const names = Array.from({ length: 150 }, (_, index) => `tenant-${index}`);
  const tenants = await crowd.finish(Promise.all(names.map((name) => one.member.createDataset(name))));
  const countAll = async (): Promise<void> => {
    for (const tenant of tenants) await tenant.count();
  };
  await crowd.finish(countAll());
  server.loop.block();
  const sinceMs = crowd.world.clock.now();

  await crowd.finish(countAll());

  expect(crowd.world.clock.now() - sinceMs).toBeLessThan(20);
});
