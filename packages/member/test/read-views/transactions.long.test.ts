import { SeededRandom } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import type { Dataset, ScanOptions, TransactionPart } from "../../src/index.ts";
import { gather } from "../served/crowd.ts";
import { listed, sleep, withPast, write } from "../snapshots/past-rig.ts";
import { MemberWorld, textOf } from "../world/member-world.ts";
import { gatherIn, numbered, STATES } from "./ranges.ts";

/** Runs a transaction that reads, lets `meanwhile` happen once, and writes elsewhere. Resolves with its number of runs. */
async function runsBeside(
  items: Dataset,
  read: (transaction: TransactionPart) => Promise<unknown>,
  meanwhile: () => Promise<unknown>,
): Promise<number> {
  let runCount = 0;
  await items.transaction(async (transaction) => {
    await read(transaction);
    runCount += 1;
    if (runCount === 1) await meanwhile();
    transaction.put("~result", "");
  });
  return runCount;
}

test.each(STATES)("three seats get three of sixty bookings in a %s range (W10)", async (state) => {
  const { crowd, one } = await gatherIn(state);
  const book = (items: Dataset, person: string): Promise<boolean> =>
    items.transaction(async (transaction) => {
      const isFree = (await transaction.count({ prefix: "seat/" })) < 3;
      if (isFree) transaction.put(`seat/${person}`, "");
      return isFree;
    });

  const booked = await crowd.each(({ items, number }) =>
    Promise.all(numbered(`${number}-`, 20).map((person) => book(items, person))),
  );

  expect(booked.flat().filter(Boolean)).toHaveLength(3);
  expect(await crowd.finish(one.items.count({ prefix: "seat/" }))).toBe(3);
});

test.each(STATES)(
  "many transactions that each change the range they count all commit, in a %s range",
  async (state) => {
    const { crowd, one } = await gatherIn(state);
    const append = (items: Dataset): Promise<void> =>
      items.transaction(async (transaction) => {
        transaction.put(`series/${await transaction.count({ prefix: "series/" })}`, "");
      });

    await crowd.each(({ items }) => Promise.all(Array.from({ length: 30 }, () => append(items))));

    expect(await crowd.finish(one.items.count({ prefix: "series/" }))).toBe(90);
  },
);

test("a transaction that counts a range and writes is not starved by plain writers there", async () => {
  const { crowd, server, one, other } = await gather();
  const writers = [server, other].map(({ items, number }) =>
    crowd.repeat(1200, (index) => items.put(`log/${number}/${index % 50}`, String(index))),
  );

  const counting = one.items.transaction(async (transaction) => {
    const count = await transaction.count({ prefix: "log/" });
    await crowd.sleep(20);
    transaction.put("total", String(count));
    return crowd.world.clock.now();
  });
  const beganMs = crowd.world.clock.now();

  expect((await crowd.finish(counting)) - beganMs).toBeLessThan(1000);
  await crowd.finish(Promise.all(writers));
});

test.each(STATES)(
  "a reader of two ranges sees one moment beside busy writers, in a %s range (W11)",
  async (state) => {
    const { crowd, server, one, other } = await gatherIn(state);
    await crowd.finish(write(one.items, ["spare/1=", "spare/2="]));
    const movers = [server, other].map(({ items }, index) =>
      crowd.repeat(400, (step) => {
        const [from, to] = step % 2 === 0 ? ["spare", "used"] : ["used", "spare"];
        return write(items, [`${from}/${index + 1}`, `${to}/${index + 1}=${step}`]);
      }),
    );

    const reading = crowd.repeat(300, async () => {
      let runCount = 0;
      const total = await one.items.transaction(async (transaction) => {
        runCount += 1;
        const spare = await listed(transaction.scan({ from: "spare/", limit: 5 }));
        await crowd.sleep(10);
        return (
          spare.filter((line) => line.startsWith("spare/")).length +
          (await transaction.count({ prefix: "used/" }))
        );
      });
      expect([total, runCount <= 2]).toEqual([2, true]);
    });

    await crowd.finish(Promise.all([reading, ...movers]));
  },
);

const first = async (transaction: TransactionPart, options: ScanOptions): Promise<void> => {
  for await (const _ of transaction.scan(options)) break;
};

test.each<[string, (transaction: TransactionPart) => Promise<unknown>, string, number]>([
  ["a limit, and a key behind it", (part) => listed(part.scan({ limit: 2 })), "d=", 1],
  ["a limit, and a key within it", (part) => listed(part.scan({ limit: 2 })), "bb=", 2],
  ["a limit that is not reached", (part) => listed(part.scan({ to: "y", limit: 9 })), "x=", 2],
  ["a loop that is left, and a key behind", (part) => first(part, {}), "c=changed", 1],
  ["a loop that is left, and a key before", (part) => first(part, {}), "a=", 2],
  ["a reverse loop that is left, and a key behind", (part) => first(part, { reverse: true }), "d=", 1],
  ["a reverse loop that is left, and a key before", (part) => first(part, { reverse: true }), "f=", 2],
  ["an empty range", (part) => part.count({ prefix: "q" }), "q1=", 2],
  ["a deletion", (part) => part.count({ to: "y" }), "c", 2],
  ["a changed value", (part) => listed(part.scan({ prefix: "c" })), "c=changed", 2],
  ["a deleted range", (part) => part.deleteRange({ prefix: "c" }), "cc=", 2],
])("a transaction depends on exactly what it has read: %s", (_name, read, line, runCount) =>
  withPast(async ({ here, there }) => {
    for (const writer of [here, there]) {
      await here.deleteRange({ prefix: "" });
      await write(here, ["b=1", "c=1", "e=1"]);

      expect(await runsBeside(here, read, () => write(writer, [line]))).toBe(runCount);
    }
  }),
);

test("a range of more items than the server takes is validated under its locks", async () => {
  const { crowd, one, other } = await gatherIn("served");
  await crowd.finish(one.items.batch(numbered("s/", 10_000).map((key) => ({ key, value: "" }))));

  const runCount = runsBeside(
    one.items,
    (part) => part.count({ prefix: "s/" }),
    () => other.items.put("s/z", ""),
  );

  expect(await crowd.finish(runCount)).toBe(2);
});

test("views of several datasets share one transaction", () =>
  withPast(async ({ server, here }) => {
    const orders = (await server.member.createDataset("orders")).as<{ seat: number }>("json");
    await write(here, ["free/1=", "free/2="]);

    const seen = await server.member.transaction(async (transaction) => {
      const [seats, sold] = [transaction.in(here.as("text")), transaction.in(orders)];
      for await (const { key } of seats.scan({ prefix: "free/", limit: 1 })) {
        seats.delete(key);
        sold.put(`order/${await sold.increment("next")}`, { seat: Number(key.slice(5)) });
      }
      return [await seats.count(), (await sold.scan({ prefix: "order/" }).next()).value];
    });

    expect(seen).toEqual([1, { key: "order/1", value: { seat: 1 } }]);
    expect([await listed(here.scan()), await orders.get("order/1")]).toEqual([["free/2="], { seat: 1 }]);
  }));

test("calls that are not awaited one by one take effect in their order", () =>
  withPast(async ({ here }) => {
    await here.put("k", "1", { expiresMs: 60_000 });

    const results = await here.as("text").transaction(async (transaction) => {
      const calls = [transaction.increment("n"), transaction.increment("n", 2), transaction.get("n")];
      transaction.put("k", "2", { keepLifetime: true });
      transaction.put("k", "3", { keepLifetime: true });
      calls.push(transaction.get("k"), transaction.deleteRange({ prefix: "n" }));
      transaction.put("n", "last");
      return await Promise.all(calls);
    });

    expect(results).toEqual([1, 3, "3", "3", 1]);
    expect(await listed(here.scan())).toEqual(["k=3", "n=last"]);
    expect((await here.lifetime("k"))?.expiresMs).toBeGreaterThan(50_000);
  }));

test("keepLifetime keeps the end of an item, and gives a new one the lifetime of the call", () =>
  withPast(async ({ world, here, there }) => {
    await here.batch([
      { key: "expiring", value: "1", expiresMs: 5000 },
      { key: "ended", value: "1", expiresMs: 1 },
      { key: "owned", value: "1", ephemeral: true },
      { key: "permanent", value: "1" },
    ]);
    const { expiresAtMs } = (await here.lifetime("expiring")) ?? {};
    await sleep(world, 5);
    const options = { keepLifetime: true, expiresAtMs: world.clock.wallMs() + 9000 };

    for (const key of ["ended", "expiring", "owned"]) await there.put(key, "2", options);
    await there.compareAndSet("permanent", "1", "2", options);

    const lifetimes = await there.transaction((part) =>
      Promise.all(["ended", "expiring", "none", "owned", "permanent"].map((key) => part.lifetime(key))),
    );
    expect(lifetimes).toMatchObject([
      { expiresAtMs: options.expiresAtMs },
      { expiresAtMs },
      undefined,
      { ephemeral: true },
      { ephemeral: false },
    ]);
    expect(lifetimes.slice(3).map((lifetime) => lifetime?.expiresAtMs)).toEqual([undefined, undefined]);
    expect(await listed(here.scan())).toEqual(["ended=2", "expiring=2", "owned=2", "permanent=2"]);
  }));

test("a call that is refused within a transaction writes nothing, and the others count", () =>
  withPast(async ({ here }) => {
    await here.put("word", "ada");

    await here.transaction(async (transaction) => {
      await expect(transaction.increment("word")).rejects.toMatchObject({
        code: "ERR_HOLDFAST_NOT_A_COUNTER",
      });
      await expect(transaction.deleteRange({})).rejects.toThrow("needs from, to or prefix");
      await expect(transaction.deleteRange({ prefix: "", dryRun: true } as never)).rejects.toThrow("dryRun");
      transaction.put("kept", "");
    });

    expect(await listed(here.scan())).toEqual(["kept=", "word=ada"]);
  }));

test("a scan that outlives its transaction fails", () =>
  withPast(async ({ here }) => {
    const escaped = Promise.withResolvers<AsyncGenerator>();
    await here.transaction(async (transaction) => escaped.resolve(transaction.scan()));

    await expect((await escaped.promise).next()).rejects.toThrow("the transaction has ended");
  }));

test.each([1, 2, 3])("scans in a transaction agree with a map that has its writes (seed %i)", (seed) =>
  withPast(async ({ server, here }) => {
    const random = new SeededRandom(seed);
    const keys = ["a", "b", "c"].flatMap((prefix) => numbered(prefix.repeat(seed * 10), 900));
    const pick = (): string => keys[random.u32() % keys.length] ?? "";
    const model = new Map(keys.filter(() => random.u32() % 3 > 0).map((key) => [key, "old"]));
    await here.batch(Array.from(model, ([key, value]) => ({ key, value })));
    await server.member.store.flush();
    const expected = ({ from = "", to = "~", limit, reverse }: ScanOptions): string[] => {
      const found = keys.filter((key) => model.has(key) && key >= String(from) && key <= String(to));
      return (reverse === true ? found.toReversed() : found)
        .slice(0, limit)
        .map((key) => `${key}=${model.get(key)}`);
    };
    let runCount = 0;

    await here.transaction(async (transaction) => {
      runCount += 1;
      for (let step = 0; step < 60; step += 1) {
        for (let count = random.u32() % 40; count > 0; count -= 1) {
          const key = pick();
          if (count % 2 === 0) transaction.put(key, `new ${step}`);
          else transaction.delete(key);
          if (count % 2 === 0) model.set(key, `new ${step}`);
          else model.delete(key);
        }
        const [from = "", to = ""] = [pick(), pick()].sort();
        const options = {
          from,
          to,
          reverse: step % 2 === 0,
          limit: [1, 7, 1024, Infinity][random.u32() % 4] ?? 0,
        };
        expect(await listed(transaction.scan(options))).toEqual(expected(options));
      }
      expect(textOf(await transaction.get("absent"))).toBeUndefined();
    });

    expect([runCount, await listed(here.scan())]).toEqual([1, expected({})]);
  }),
);

test("a reading transaction whose scan lost its moment to the writers runs again", async () => {
  const world = await MemberWorld.format({ sizeBytes: 32 * 2 ** 20 });
  const { member } = await world.open({ storeLimits: { readCacheBytesMax: 0, blockCacheBytesMax: 0 } });
  const items = await member.dataset();
  const fill = async (generation: number): Promise<void> => {
    const value = String(generation).padEnd(500, ".");
    for (let part = 0; part < 100; part += 1)
      await items.batch(numbered(`k${part}/`, 250).map((key) => ({ key, value })));
    await member.store.flush();
  };
  await world.finish(fill(0));
  let runCount = 0;

  const seen = await world.finish(
    items.transaction(async (transaction) => {
      runCount += 1;
      const generations = new Set<string | undefined>();
      for await (const { value } of transaction.scan()) {
        if (runCount === 1 && generations.size === 0) for (const each of [1, 2, 3]) await fill(each);
        generations.add(textOf(value)?.charAt(0));
      }
      return [...generations];
    }),
  );

  expect({ runCount, seen }).toEqual({ runCount: 2, seen: ["3"] });
});

test("a cancelled transaction whose body ends later does not keep its dataset from being destroyed", async () => {
  const world = await MemberWorld.format();
  const { member } = await world.open();
  const items = await world.finish(member.createDataset("short"));
  const [cancel, pause] = [new AbortController(), Promise.withResolvers<void>()];
  const running = member.transaction(
    async (transaction) => {
      transaction.in(items).put("a", "1");
      cancel.abort();
      await pause.promise;
    },
    { signal: cancel.signal },
  );

  await expect(world.finish(running)).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  pause.resolve();

  expect(await world.finish(items.count())).toBe(0);
  await world.finish(member.destroyDataset("short"));
});
