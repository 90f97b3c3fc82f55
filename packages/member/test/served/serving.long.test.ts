import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { textOf } from "../world/member-world.ts";
import { gather, increment } from "./crowd.ts";

test("old advice costs no write, and takes no lock from the range's new holder (D1)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.contend();
  await crowd.finish(crowd.repeat(1200, () => one.items.put("counter", "7"), 100));
  expect(await crowd.states()).toEqual([]);
  const { writeCount } = server.journal;

  await crowd.finish(increment(other));

  expect(await crowd.read(one)).toBe("8");
  expect(server.journal.writeCount).toBe(writeCount);
});

test("one writer beside readers has its range served, and keeps it so (D2)", async () => {
  const { crowd, server, one } = await gather();

  await crowd.each((member) =>
    crowd.repeat(
      3000,
      (index) => (member === one ? one.items.put("k", `${index}`) : member.items.get("k")),
      20,
    ),
  );

  expect(server.host.events.filter((event) => event === "range.changed")).toHaveLength(1);
  expect(await crowd.states()).toEqual(["k served"]);
});

test("a private range beside a served one sends no operation, and status names the served one (D4)", async () => {
  const { crowd, one } = await gather();
  await crowd.contend();
  const before = await crowd.served();

  await crowd.finish(crowd.repeat(20, () => increment(one, "private")));

  expect(before).toMatchObject([{ dataset: 1n, firstByte: "c".charCodeAt(0), parts: 0 }]);
  expect(await crowd.served()).toEqual(before);
  expect(one.items.tryGet("private")?.value).toBeDefined();
});

test("a large value and a long scan get their locks beside writers, and the range stays served (D5)", async () => {
  const { crowd, one, other } = await gather();
  await crowd.contend();
  const writers = crowd.members.map(({ items }) => crowd.repeat(200, () => items.put("counter", "1"), 10));

  await crowd.finish(
    one.items.batch(Array.from({ length: 1100 }, (_, index) => ({ key: `c${index}`, value: "" }))),
  );
  const scanned = await crowd.collect(other.items.scan());
  await crowd.finish(one.items.put("colossus", new Uint8Array(300_000)));
  const large = await crowd.finish(other.items.get("colossus"));
  await crowd.finish(Promise.all(writers));

  expect([scanned.length, large?.length]).toEqual([1101, 300_000]);
  expect(await crowd.states()).toEqual(["c served"]);
});

test("a short scan is shipped, in both directions and with its limit (D5)", async () => {
  const { crowd, one, other } = await gather();
  const long = `c${"x".repeat(900)}`;
  await crowd.finish(one.items.batch(["b", "c1", long, "d"].map((key) => ({ key, value: key }))));
  await crowd.contend();
  const keys = async (options: object): Promise<unknown[]> =>
    (await crowd.collect(other.items.scan({ from: "b", to: "e", ...options }))).map(({ key }) => textOf(key));

  expect(await keys({})).toEqual(["b", "c1", "counter", long, "d"]);
  expect(await keys({ reverse: true })).toEqual(["d", long, "counter", "c1", "b"]);
  expect(await keys({ reverse: true, limit: 3 })).toEqual(["d", long, "counter"]);
  expect(await keys({ from: "co", limit: 1 })).toEqual(["counter"]);
  expect(other.items.tryGet("c1")).toBeUndefined();
});

test("transactions over a served range and delegated ones on both sides of it all end (D13)", async () => {
  const { crowd, one } = await gather();
  await crowd.contend();
  await crowd.finish(one.items.batch(["a", "z"].map((key) => ({ key, value: "0" }))));

  await crowd.each(({ items }) =>
    items.transaction(async (transaction) => {
      for (const key of ["a", "counter", "z"])
        transaction.put(key, `${Number(textOf(await transaction.get(key))) + 1}`);
    }),
  );

  for (const key of ["a", "counter", "z"]) expect(await crowd.read(one, key)).toBe("3");
});

test("puts that are not awaited keep their order, at the switch and around one that is too large to ship (D14)", async () => {
  const { crowd } = await gather();

  await crowd.each(async ({ items, number }) => {
    const key = `k${number}`;
    for (let round = 0; round < 6; round += 1) {
      const middle = new Uint8Array(round === 4 && number === 1 ? 300_000 : 1);
      await Promise.all([items.put(key, "first"), items.put(key, middle), items.put(key, "last")]);
      expect(textOf(await items.get(key))).toBe("last");
    }
  });

  expect(await crowd.states()).toEqual(["k served"]);
});

test("a put that is cancelled while it waits is not shipped with the others", async () => {
  const { crowd, one } = await gather();
  await crowd.contend();
  const aborter = new AbortController();

  const puts = [
    one.items.put("c1", "1"),
    one.items.put("c2", "2", { signal: aborter.signal }),
    one.items.put("c3", "3"),
  ];
  aborter.abort();

  expect(await crowd.finish(Promise.allSettled(puts))).toMatchObject([
    { status: "fulfilled" },
    { reason: { code: "ERR_HOLDFAST_CANCELLED" } },
    { status: "fulfilled" },
  ]);
  expect([await crowd.read(one, "c2"), await crowd.read(one, "c3")]).toEqual([undefined, "3"]);
});

test("a member with 100 transactions at a time neither fails nor slows another one (D16)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.contend();
  const alone = await crowd.finish(crowd.repeat(15, () => increment(other)));

  const loops = Array.from({ length: 100 }, (_, lane) => crowd.repeat(15, () => increment(one, `c${lane}`)));
  const [beside] = await crowd.finish(Promise.all([crowd.repeat(15, () => increment(other)), ...loops]));

  expect(beside).toBeGreaterThanOrEqual(alone - 1);
  expect(await crowd.slotCount(server)).toBeLessThanOrEqual(64 + 1);
});

test("a server that executes writes of others leaves at most about 4 MiB to replay (D17)", async () => {
  const { crowd, server, one } = await gather(3, 1024 * MIB);
  await crowd.contend();
  const value = new Uint8Array(200_000);
  let mostBytes = 0;

  for (let index = 0; index < 45; index += 1) {
    await crowd.finish((index % 2 === 0 ? one : server).items.put(`c${index}`, value));
    await crowd.finish(crowd.sleep(10));
    mostBytes = Math.max(mostBytes, server.member.store.stats().memtableBytes);
  }

  expect(mostBytes).toBeGreaterThan(3 * MIB);
  expect(mostBytes).toBeLessThan(5 * MIB);
});

test("a reader beside writers ends at its second run, and never sees a later write without an earlier one (D18, D20)", async () => {
  const { crowd, server, one, other } = await gather();
  await crowd.contend("x");
  const write = async (index: number): Promise<void> => {
    await (index % 2 === 0 ? server : one).items.put("x", `${index}`);
    await one.items.put("y", `${index}`);
  };
  const runCounts: number[] = [];
  const read = async (): Promise<void> => {
    let runCount = 0;
    const lead = await other.items.transaction(async (transaction) => {
      runCount += 1;
      return Number(textOf(await transaction.get("x"))) - Number(textOf(await transaction.get("y")) ?? 0);
    });
    expect([0, 1]).toContain(lead);
    runCounts.push(runCount);
  };

  await crowd.finish(Promise.all([crowd.repeat(150, write), crowd.repeat(150, read)]));

  expect(Math.max(...runCounts)).toBe(2);
});

test("8 members with 160 increments at a time need at most three runs for each (D19)", async () => {
  const { crowd, one } = await gather(8);
  await crowd.contend();

  const runCounts = await crowd.each((member) =>
    Promise.all(Array.from({ length: member === one ? 90 : 10 }, () => increment(member))),
  );

  expect(await crowd.read(one)).toBe("160");
  expect(Math.max(...runCounts.flat())).toBeLessThanOrEqual(3);
});

test.each(["server", "one", "other"] as const)(
  "a slow transaction of one ends beside a stream of puts by %s (D19)",
  async (writer) => {
    const gathered = await gather();
    const { crowd, one } = gathered;
    const puts = crowd.repeat(700, (index) => gathered[writer].items.put("counter", `${index}`), 15);

    const [runCount] = await crowd.finish(
      Promise.all([increment(one, "counter", () => crowd.sleep(40)), puts]),
    );

    expect(runCount).toBeGreaterThan(1);
    expect(runCount).toBeLessThanOrEqual(7);
  },
);

test("a body that never ends holds other writers up for one turn only (D19)", async () => {
  const { crowd, one, other } = await gather();
  await crowd.contend();
  let runCount = 0;
  void increment(one, "counter", () =>
    (runCount += 1) === 1 ? other.items.put("counter", "5") : new Promise(() => {}),
  );
  await crowd.world.until(() => runCount === 2);
  const sinceMs = crowd.world.clock.now();

  await crowd.finish(other.items.put("counter", "6"));

  expect(crowd.world.clock.now() - sinceMs).toBeGreaterThan(40);
  expect(crowd.world.clock.now() - sinceMs).toBeLessThanOrEqual(60);
});

test("overlapping reads of one key in a transaction give one value", async () => {
  const { crowd, server, one } = await gather();
  await crowd.contend();
  const puts = crowd.repeat(20, (index) => server.items.put("counter", `${index}`));

  const seen: number[] = [];
  const reading = one.items.transaction(async (transaction) => {
    const both = [transaction.get("counter"), crowd.sleep(1.5).then(() => transaction.get("counter"))];
    seen.push(new Set((await Promise.all(both)).map(textOf)).size);
  });
  await crowd.finish(Promise.all([reading, puts]));

  expect(seen).toEqual([1, 1]);
});

test("a fetched lock is used for 10 ms before it goes on", async () => {
  const { crowd, one, other } = await gather();
  const work = async (): Promise<number> => {
    await one.items.put("k", "0");
    const reading = other.items.get("k");
    await crowd.repeat(30, (index) => one.items.put("k", `${index}`));
    return Number(textOf(await reading));
  };
  await crowd.finish(one.items.put("warm", ""));

  const seen = await crowd.finish(work());

  expect(seen).toBeGreaterThanOrEqual(7);
  expect(seen).toBeLessThanOrEqual(10);
});

test("status names the dataset of a served range", async () => {
  const { crowd, one } = await gather();
  await crowd.finish(one.member.createDataset("Jobs"));

  await crowd.each(async ({ member }) => {
    const jobs = await member.dataset("Jobs");
    await crowd.repeat(80, () => jobs.put("next", ""), 5);
  });

  expect(await crowd.served()).toMatchObject([{ datasetName: "Jobs" }]);
});

test("a range that members write along with a served one becomes served, however slowly they come", async () => {
  const { crowd, one, other } = await gather();
  await crowd.contend();
  const changes = ["counter", "tally"].map((key) => ({ key, value: "1" }));

  await crowd.finish(one.items.batch(changes));
  await crowd.finish(crowd.sleep(400));
  await crowd.finish(other.items.batch(changes));

  expect(await crowd.states()).toEqual(["c served", "t served"]);
});

test("an increment in a loop beside others costs two operations", async () => {
  const { crowd, one } = await gather(4);
  await crowd.contend();
  const operations = async (): Promise<number> => Number((await crowd.served())[0]?.operations);
  const before = await operations();

  await crowd.finish(
    Promise.all(crowd.members.slice(1).map((member) => crowd.repeat(100, () => increment(member)))),
  );

  expect(((await operations()) - before) / Number(await crowd.read(one))).toBeLessThan(2.2);
});
