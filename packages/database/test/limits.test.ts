import { join } from "node:path";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder, Program } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test } from "vitest";
import { DatasetFullError, type Items } from "../src/index.ts";
import { all, evictable, openHere, openPatiently } from "./stage.ts";

const FULL = { code: "ERR_HOLDFAST_DATASET_FULL" };

/** With a key of {@link keyAt}, an item counts 1,000 bytes. */
const VALUE = "v".repeat(1000 - 128 - 5);

function keyAt(index: number): string {
  return `k${String(index).padStart(4, "0")}`;
}

function keysFrom(first: number, count: number): string[] {
  return Array.from({ length: count }, (_, index) => keyAt(first + index));
}

async function keysIn(items: Items<string>): Promise<string[]> {
  return (await all(items.scan())).map(({ key }) => key);
}

function putAll(items: Items<string>, keys: readonly string[], life?: object): Promise<unknown> {
  return Promise.all(keys.map((key) => items.put(key, VALUE, life)));
}

/** The ledger must agree with a count of the items. Gives the bytes. */
async function usedBytesOf(items: Items<string>): Promise<number> {
  const entries = await all(items.scan());
  const usedBytes = entries.reduce((sum, { key, value }) => sum + 128 + Buffer.byteLength(key + value), 0);
  expect(await items.usage()).toMatchObject({ usedBytes });
  return usedBytes;
}

async function limited(limitBytes: number, whenFull?: "drop-oldest"): Promise<Items<string>> {
  return await (await openHere(":memory:")).dataset("limited", { encoding: "text", limitBytes, whenFull });
}

describe("a dataset that refuses writes", () => {
  test("takes exactly its limit, and other datasets go on", async () => {
    const db = await openHere(":memory:");
    const items = await db.dataset("logins", { encoding: "text", limitBytes: 10_000 });

    const outcomes = await Promise.allSettled(keysFrom(0, 13).map((key) => items.put(key, VALUE)));

    expect(await keysIn(items)).toEqual(keysFrom(0, 10));
    const facts = { dataset: "logins", limitBytes: 10_000, neededBytes: 1000 };
    expect(outcomes.slice(9, 11)).toMatchObject([{ status: "fulfilled" }, { reason: { ...FULL, facts } }]);
    await expect(items.increment("n")).rejects.toBeInstanceOf(DatasetFullError);
    await expect(items.compareAndSet("c", undefined, "")).rejects.toMatchObject(FULL);
    await db.put("other", VALUE);
    expect(await items.usage()).toEqual({ limitBytes: 10_000, whenFull: "refuse", usedBytes: 10_000 });
  });

  test("gets room back from deleted, shortened, expired and ephemeral items", async () => {
    const folder = await newFolder();
    const [db, other] = [await openHere(folder), await openHere(folder)];
    const items = await db.dataset("limited", { encoding: "text", limitBytes: 4000 });
    await putAll(await other.dataset("limited", { encoding: "text" }), [keyAt(0)], { ephemeral: true });
    await putAll(items, keysFrom(1, 3));
    const takesOneMore = async (index: number): Promise<void> => {
      await items.put(keyAt(index), VALUE);
      await expect(items.put("more", VALUE)).rejects.toMatchObject(FULL);
    };

    await items.delete(keyAt(1));
    await takesOneMore(4);
    await items.put(keyAt(2), VALUE, { expiresMs: 50 });
    await expect.poll(() => items.has(keyAt(2))).toBe(false);
    await takesOneMore(5);
    await other.close();
    await takesOneMore(6);
    await items.batch(keysFrom(3, 2).map((key) => ({ key, value: VALUE.slice(500) })));
    await takesOneMore(7);

    expect(await usedBytesOf(items)).toBe(4000);
  });

  test("refuses a transaction or a batch as a whole, and takes one that frees what it needs", async () => {
    const db = await openHere(":memory:");
    const items = await db.dataset("limited", { encoding: "text", limitBytes: 2000 });
    await putAll(items, keysFrom(0, 2));

    const refused = db.transaction((transaction) => {
      transaction.put("order", 1);
      transaction.in(items).put(keyAt(2), VALUE);
    });
    await expect(refused).rejects.toMatchObject(FULL);
    await expect(
      items.batch([{ key: keyAt(0) }, { key: "long", value: VALUE + VALUE }]),
    ).rejects.toMatchObject(FULL);
    await items.transaction((transaction) => {
      void transaction.deleteRange({ to: keyAt(0) });
      transaction.put(keyAt(3), VALUE);
    });

    expect([await db.has("order"), await keysIn(items)]).toEqual([false, [keyAt(1), keyAt(3)]]);
  });

  test("holds for three processes together, also for one that names no limit", { tags: "long" }, async () => {
    const folder = await newFolder();
    const items = await (
      await openHere(folder)
    ).dataset("limited", { encoding: "text", limitBytes: 200_000 });
    const writer = (letter: string, options: string): Program =>
      new Program(
        folder,
        `const items = await (await open(folder)).dataset("limited", { encoding: "text", ${options} });
        let count = 0;
        const put = (index) => items.put("${letter}" + (1000 + index), ${JSON.stringify(VALUE)});
        console.log("ready");
        await new Promise((resolve) => process.stdin.once("end", resolve).resume());
        try { for (;;) await put(count).then(() => count++); } catch (error) { console.log(error.code, count); }`,
      );
    const writers = [writer("a", "limitBytes: 200000"), writer("b", "limitBytes: 200000"), writer("c", "")];
    await Promise.all(writers.map((program) => program.line()));

    for (const { child } of writers) child.stdin?.end();
    const reports = await Promise.all(
      writers.map(async (program) => (await program.line())?.split(" ") ?? []),
    );

    expect(reports.map(([code]) => code)).toEqual([FULL.code, FULL.code, FULL.code]);
    expect(reports.reduce((sum, [, count]) => sum + Number(count), 0)).toBe(200);
    expect(await usedBytesOf(items)).toBe(200_000);
  });
});

describe("a dataset that drops its oldest items", () => {
  test("keeps those that were written last, and a write makes an item new", async () => {
    const items = await limited(100_000, "drop-oldest");
    await putAll(items, keysFrom(0, 100).toReversed());
    await items.put(keyAt(99), VALUE);

    await putAll(items, keysFrom(100, 50));

    const keys = await keysIn(items);
    expect(keys).toEqual([...keysFrom(0, keys.length - 51), ...keysFrom(99, 51)]);
    expect(await usedBytesOf(items)).toBeGreaterThanOrEqual(95_000);
    expect(keys.length).toBeLessThanOrEqual(100);
  });

  test(
    "is not emptied by writers that lack room at once, and they free room for their next writes",
    { tags: "long" },
    async () => {
      const folder = await newFolder();
      const options = { encoding: "text", limitBytes: 48_000, whenFull: "drop-oldest" } as const;
      const db = await openHere(folder);
      const first = await db.dataset("limited", options);
      const handles = [first, ...(await Promise.all([1, 2, 3].map(() => db.dataset("limited", options))))];
      await putAll(first, keysFrom(0, 48));
      const counts: number[] = [];

      for (let next = 48; next < 248; next += handles.length) {
        await Promise.all(handles.map((items, index) => items.put(keyAt(next + index), VALUE)));
        counts.push(await first.count());
      }

      // Without spare room, each round would end with a dataset that is nearly full.
      expect(Math.min(...counts)).toBeLessThanOrEqual(42);
      expect(Math.min(...counts)).toBeGreaterThanOrEqual(32);
      expect(await usedBytesOf(first)).toBeLessThanOrEqual(48_000);
    },
  );

  test("drops no living item while expired ones hold room", async () => {
    const items = await limited(10_000, "drop-oldest");
    await putAll(items, keysFrom(0, 5));
    await putAll(items, keysFrom(5, 5), { expiresMs: 50 });
    await expect.poll(() => items.count()).toBe(5);

    await putAll(items, keysFrom(10, 5));

    expect(await keysIn(items)).toEqual([...keysFrom(0, 5), ...keysFrom(10, 5)]);
  });

  test("refuses an item beyond its whole limit, and drops nothing for it", async () => {
    const items = await limited(2000, "drop-oldest");
    await items.put("small", VALUE);

    await expect(items.put("large", VALUE.repeat(3))).rejects.toMatchObject(FULL);

    expect(await keysIn(items)).toEqual(["small"]);
  });

  test("does not fill a volume, however much is written to it", { tags: "long" }, async () => {
    const db = await openHere(await newFolder(), { maxSizeBytes: 16 * 2 ** 20 });
    const cache = await db.dataset("cache", {
      encoding: "bytes",
      limitBytes: 2 * 2 ** 20,
      whenFull: "drop-oldest",
    });

    for (let index = 0; index < 800; index += 10) {
      await Promise.all(
        keysFrom(index, 10).map((key) => cache.put(key, crypto.getRandomValues(new Uint8Array(50_000)))),
      );
      await db.put(`login/${index}`, VALUE);
    }

    expect([await db.count(), await cache.has(keyAt(799)), await cache.has(keyAt(0))]).toEqual([
      80,
      true,
      false,
    ]);
  });

  test("takes hundreds of transactions at once", { tags: "long" }, async () => {
    const items = await limited(50_000, "drop-oldest");

    await Promise.all(
      keysFrom(0, 200).map((key) => items.transaction((transaction) => transaction.put(key, VALUE))),
    );

    expect(await usedBytesOf(items)).toBeLessThanOrEqual(50_000);
  });
});

describe("the limit of a dataset", () => {
  test("changes no result of any call", { tags: "long" }, async () => {
    const db = await openHere(":memory:");
    const resultsOf = async (items: Items<string>): Promise<unknown> => [
      await Promise.allSettled([
        items.put("a", "1"),
        items.put("a", "2", { expiresAtMs: 4e12 }),
        items.put("", "no key"),
        items.put("é".repeat(512), "longest key"),
        items.put("gone", "", { expiresAtMs: 1 }),
        items.put("never", "", { signal: AbortSignal.abort() }),
        items.batch([
          { key: "b", value: "x" },
          { key: "c", value: "3" },
          { key: "c" },
          { key: "d", value: "" },
        ]),
        items.batch([
          { key: "e", value: "x" },
          { key: "f", value: "x", expiresMs: 0 },
        ]),
      ]).then((outcomes) => outcomes.map(({ status }) => status)),
      await items.put("a", "3", { keepLifetime: true }),
      await Promise.allSettled([items.increment("a", 4), items.increment("b"), items.increment("n")]),
      [await items.compareAndSet("b", "y", "z"), await items.compareAndSet("b", "x", "zz")],
      await items.transaction(async (transaction) => [
        await transaction.increment("n", 99),
        transaction.delete("z"),
      ]),
      await items.deleteRange({ from: "b", to: "z", reverse: true, limit: 1 }),
      await items.deleteRange({}).catch((error: unknown) => error),
      await all(items.scan()),
    ];
    const items = await db.dataset("limited", { encoding: "text", limitBytes: 10_000 });

    expect(await resultsOf(items)).toEqual(await resultsOf(await db.dataset("plain", { encoding: "text" })));
    expect(await usedBytesOf(items)).toBeGreaterThan(1024);
  });

  test("counts the items that were there before, and can be lowered, raised and removed", async () => {
    const db = await openHere(":memory:");
    const withLimit = (limitBytes?: number, whenFull?: "drop-oldest"): Promise<Items<string>> =>
      db.dataset("limited", { encoding: "text", limitBytes, whenFull });
    await putAll(await withLimit(), keysFrom(0, 300));

    const items = await withLimit(200_000);
    expect(await usedBytesOf(items)).toBe(300_000);
    await items.delete(keyAt(0));
    await expect(items.put("new", "")).rejects.toMatchObject(FULL);
    await withLimit(300_000);
    await items.put(keyAt(0), VALUE);
    await withLimit(10_000, "drop-oldest");
    expect(await usedBytesOf(items)).toBe(9000);
    const free = await withLimit(Infinity);
    await putAll(free, keysFrom(300, 20));
    expect([await free.usage(), await (await withLimit()).usage()]).toEqual([undefined, undefined]);
    expect(await usedBytesOf(await withLimit(50_000))).toBe(29_000);
  });

  test("finds what was written and deleted past it, when the dataset is full", async () => {
    const folder = await newFolder();
    const items = await (await openHere(folder)).dataset("limited", { encoding: "text", limitBytes: 3000 });
    await putAll(items, keysFrom(0, 3));
    const volume = await openPatientVolume(join(folder, "volume.hf"));
    onTestFinished(() => volume.close());
    const past = await volume.dataset("limited");
    await past.batch([{ key: keyAt(0) }, { key: keyAt(1) }, { key: keyAt(3), value: VALUE }]);

    await items.put(keyAt(4), VALUE);

    expect(await usedBytesOf(items)).toBe(3000);
  });

  test("follows a rollback", async () => {
    const items = await limited(10_000);
    await putAll(items, keysFrom(0, 2));
    await items.snapshot("before");
    await items.delete(keyAt(0));
    await putAll(items, keysFrom(2, 5));

    await items.rollback("before");

    expect(await usedBytesOf(items)).toBe(2000);
  });

  test("holds after an eviction", async () => {
    const { db, evict } = await evictable();
    const items = await db.dataset("limited", { encoding: "text", limitBytes: 2000 });
    await items.put(keyAt(0), VALUE);

    const rejoined = new Promise<void>((resolve) => db.once("rejoined", resolve));
    await evict();
    await db.datasets();
    await rejoined;

    await items.put(keyAt(1), VALUE);
    await expect(items.put(keyAt(2), VALUE)).rejects.toMatchObject(FULL);
  });

  test("lets close wait for the writes under way", async () => {
    const folder = await newFolder();
    const db = await openPatiently<string>(folder, {
      encoding: "text",
      limitBytes: 10_000,
      whenFull: "drop-oldest",
    });

    await Promise.all([putAll(db, keysFrom(0, 30)), db.close()]);

    await expect(db.put("late", "")).rejects.toMatchObject({ code: "ERR_HOLDFAST_CLOSED" });
    expect((await keysIn(await openHere(folder, { encoding: "text" }))).at(-1)).toBe(keyAt(29));
  });

  test("has a ledger that is not listed and ends with its dataset, and other datasets have none", async () => {
    const folder = await newFolder();
    const db = await openHere(folder);
    await (await db.dataset("plain")).put("a", 1);
    const items = await db.dataset("limited", { limitBytes: 2000 });
    const volume = await openPatientVolume(join(folder, "volume.hf"));
    onTestFinished(() => volume.close());
    expect(await db.datasets()).toEqual(["limited", "main", "plain"]);
    expect(await volume.datasets()).toEqual(["limited", "limited/holdfast.limit", "main", "plain"]);
    await items.snapshot("kept");

    await expect(db.destroyDataset("limited")).rejects.toThrow();
    await items.destroySnapshot("kept");
    await db.destroyDataset("limited");

    expect(await volume.datasets()).toEqual(["main", "plain"]);
  });

  test("is checked before anything is made", async () => {
    const db = await openHere(":memory:");

    for (const limitBytes of [0, 100, -1, 2000.5, Number.NaN])
      await expect(db.dataset("a", { limitBytes })).rejects.toThrow(RangeError);
    await expect(db.dataset("a", { whenFull: "refuse" })).rejects.toThrow('needs "limitBytes"');
    await expect(db.dataset("a", { limitBytes: 2000, whenFull: "drop" as never })).rejects.toThrow(
      "drop-oldest",
    );
    await expect(db.dataset("main/holdfast.limit")).rejects.toThrow(RangeError);
    expect(await db.datasets()).toEqual(["main"]);
  });
});
