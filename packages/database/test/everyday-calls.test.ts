/* Pages, lifetimes, the encoding "structured", and the status page of a database. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import * as fc from "fast-check";
import { createStatusHandler } from "@holdfast/http";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test } from "vitest";
import type { Database, PageOptions } from "../src/index.ts";
import { evictable, openHere } from "./stage.ts";

const LONGEST = "m".repeat(1024);
const KEYS = ["\0", "a", "a\0", "a\0\0", "ab", "b", LONGEST.slice(1), LONGEST, "n", "é", "😀"];

async function withKeys(): Promise<Database> {
  const db = await openHere(":memory:");
  await db.batch(KEYS.map((key) => ({ key, value: 1 })));
  return db;
}

test.each([1, 2, 5])("pages of %d give each item once, in both directions", async (limit) => {
  const db = await withKeys();
  const walk = async (next: (last: string | undefined) => Partial<PageOptions>): Promise<string[]> => {
    const keys: string[] = [];
    for (;;) {
      const page = await db.page({ ...next(keys.at(-1)), limit });
      keys.push(...page.map(({ key }) => key));
      if (page.length < limit) return keys;
    }
  };

  expect(await walk((after) => ({ after }))).toEqual(KEYS);
  expect(await walk((before) => ({ before, reverse: true }))).toEqual(KEYS.toReversed());
});

test("bounds that exclude their key combine with the others, in counts, transactions and snapshots", async () => {
  const db = await withKeys();
  await db.snapshot("all");
  const bound = fc.option(fc.constantFrom(...KEYS, "c"), { nil: undefined });
  const compare = (one: string, other: string): number =>
    Buffer.compare(Buffer.from(one), Buffer.from(other));

  await fc.assert(
    fc.property(fc.record({ from: bound, to: bound, after: bound, before: bound }), async (range) => {
      const { from = "", to = "\u{10ffff}", after = "", before = "\u{10ffff}" } = range;
      const wanted = KEYS.filter(
        (key) =>
          compare(key, from) >= 0 &&
          compare(key, to) <= 0 &&
          compare(key, after) > 0 &&
          compare(key, before) < 0,
      );
      const options = { ...range, limit: 99 };
      const pages = [
        await db.page(options),
        await db.at("all").page(options),
        await db.transaction((own) => own.page(options)),
      ];

      for (const page of pages) expect(page.map(({ key }) => key)).toEqual(wanted);
      expect(await db.count(range)).toBe(wanted.length);
    }),
  );
});

test("deleteRange keeps the keys of bounds that exclude them", async () => {
  const db = await withKeys();

  expect(await db.deleteRange({ before: "\0" })).toBe(0);
  expect(await db.deleteRange({ after: "a", before: "b" })).toBe(3);
  expect(await db.getMany(["a", "ab", "b"])).toEqual([1, undefined, 1]);
});

test("gt and lt are not answered with a bound that repeats an item, and a page needs a limit", async () => {
  const db = await openHere(":memory:");

  await expect(db.count({ gt: "a" } as never)).rejects.toThrow(/"after"/);
  await expect(db.count({ lt: "a" } as never)).rejects.toThrow(/"before"/);
  await expect(db.count({ gte: "a" } as never)).rejects.toThrow(/"from"/);
  await expect(db.page({} as never)).rejects.toThrow(/needs a limit/);
});

test.each([{}, { limitBytes: 4096 }])(
  "setLifetime changes the end of an item and keeps its value, with %j",
  async (options) => {
    const time = { nowMs: 1_000_000 };
    const db = await openHere(":memory:", { ...options, clock: () => time.nowMs });
    await db.put("a", { born: 1815 }, { expiresMs: 1000 });
    await db.put("b", 2, { expiresMs: 1000 });

    const answers = await Promise.all([
      db.setLifetime("a", { expiresMs: 5000 }),
      db.setLifetime("b", {}),
      db.setLifetime("c", {}),
    ]);
    time.nowMs += 4000;

    expect(answers).toEqual([true, true, false]);
    expect(await db.getMany(["a", "b", "c"])).toEqual([{ born: 1815 }, 2, undefined]);
    expect(await db.lifetime("a")).toMatchObject({ expiresMs: 1000 });
    time.nowMs += 1000;
    expect(await db.setLifetime("a", { expiresMs: 5000 })).toBe(false);
    await expect(db.setLifetime("c", { expiresMs: -1 })).rejects.toThrow(RangeError);
    await expect(db.setLifetime("b", undefined as never)).rejects.toThrow(TypeError);
  },
);

test("increment tells the remaining life of its window", async () => {
  const time = { nowMs: 1_000_000 };
  const db = await openHere(":memory:", { clock: () => time.nowMs });
  const hit = () => db.increment("ada", 1, { expiresMs: 60_000, withLifetime: true });

  await hit();
  time.nowMs += 45_000;
  const later = await Promise.all([hit(), hit()]);
  time.nowMs += 15_000;

  expect(later).toEqual(
    [2, 3].map((value) => ({ value, expiresMs: 15_000, expiresAtMs: 1_060_000, ephemeral: false })),
  );
  expect(await hit()).toMatchObject({ value: 1, expiresMs: 60_000 });
});

test('"structured" keeps dates, maps, sets, bigints and bytes', async () => {
  const db = await openHere(":memory:", { encoding: "structured" });
  const value = {
    at: new Date(-1),
    map: new Map<unknown, unknown>([[{ a: 1 }, new Set([2n ** 80n, -5n])]]),
    bytes: [Uint8Array.of(1, 2), Buffer.from("ab"), Float64Array.of(0.5), Uint8Array.of(3).buffer],
    odd: [undefined, null, Number.NaN, -0, Infinity, /a/gi, "\ud800", JSON.parse('{"__proto__":1}')],
  };

  await db.put("all", value);

  expect(await db.get("all")).toStrictEqual(value);
  const anything = fc.anything({
    withBigInt: true,
    withMap: true,
    withSet: true,
    withTypedArray: true,
    stringUnit: "binary",
  });
  await fc.assert(
    fc.property(anything, async (any) => {
      await db.put("any", [any]);
      expect(await db.get("any")).toEqual([any]);
    }),
  );
});

test('"structured" reads counters and JSON, and names the field that it cannot hold', async () => {
  const db = await openHere(":memory:");
  const same = await db.dataset("main", { encoding: "structured" });
  const cycle: Record<string, unknown> = {};
  cycle["self"] = cycle;
  await db.put("old", { born: 1815 });
  await same.put("count", 5);

  expect([await same.increment("count"), ...(await same.getMany(["count", "old"]))]).toEqual([
    6,
    6,
    { born: 1815 },
  ]);
  await expect(same.put("k", { list: [() => {}] })).rejects.toThrow(/value\.list\[0\].* is a function/);
  await expect(same.put("k", { query: new URLSearchParams("a=1") })).rejects.toThrow(
    /value\.query.*URLSearchParams/,
  );
  await expect(same.put("k", new Date(Number.NaN))).rejects.toThrow(/invalid Date/);
  await expect(same.put("k", { late: Promise.resolve() })).rejects.toThrow(
    /value\.late must not be a promise/,
  );
  await expect(same.put("k", cycle)).rejects.toThrow(/a cycle/);
});

async function pageOf(db: Database): Promise<() => Promise<string>> {
  const server = createServer(createStatusHandler(db)).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return async () =>
    await (await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`)).text();
}

test("the status page of a folder shows datasets and queues before elections", async () => {
  const db = await openHere(await newFolder());
  await (await db.queue("mail")).add("hello");
  const page = await pageOf(db);
  const sections = async (): Promise<unknown[]> =>
    Array.from((await page()).matchAll(/<section id="(owners|queues|elections)"/g), ([, id]) => id);

  await expect.poll(sections).toEqual(["owners", "queues", "elections"]);
});

test("the status page of a database outlasts an eviction", async () => {
  const { db, evict } = await evictable();
  const page = await pageOf(db);
  const rejoined = new Promise<void>((resolve) => db.once("rejoined", resolve));

  await evict();
  await db.put("a", 1);
  await rejoined;

  await expect.poll(page).toContain('id="members"');
});

test.each(["after", "before"])("an empty %s is refused, and does not give an empty page", async (bound) => {
  const db = await openHere(":memory:");

  await expect(db.page({ [bound]: "", limit: 1 })).rejects.toThrow("leave it out to get the first page");
});
