import { newFolder, Program } from "@holdfast/workplace";
import keyvTestSuite, { keyvIteratorTests } from "@keyv/test-suite";
import { createCache } from "cache-manager";
import type { Keyv } from "keyv";
import type { Keyv as Keyv5, KeyvOptions } from "keyv-5";
import * as vitest from "vitest";
import DefaultStore, { KeyvHoldfast } from "../src/keyv.ts";
import type { Database } from "@holdfast/database";
import { all, evictable, openHere, openPatiently } from "@holdfast/database/test/stage";
import { KEYV_5, KEYV_VERSIONS } from "./keyv-versions.ts";
import { closedLater, imported } from "./stage.ts";

const { afterAll, beforeAll, describe, expect, test } = vitest;

const MIB = 2 ** 20;

/** The suite's tests of expiry give entries lifetimes from 200 ms on, which a busy machine may miss. */
const retryingExpiry = {
  ...vitest,
  it: (name: string, run: vitest.TestFunction) =>
    vitest.it(name, { retry: /ttl|expir/i.test(name + String(run)) ? 10 : 0 }, run),
} as typeof vitest;

describe("the suite of Keyv 5", () => {
  let db: Database;
  beforeAll(async () => void (db = await openPatiently(":memory:")));
  afterAll(() => db.close());

  describe("with the store", () => keyvTestSuite(retryingExpiry, KEYV_5.Keyv, () => new KeyvHoldfast(db)));

  describe("with createKeyv", () => {
    function CreatedKeyv({ namespace }: KeyvOptions): Keyv {
      return KEYV_5.createKeyv(db, { namespace });
    }
    keyvIteratorTests(retryingExpiry, CreatedKeyv as unknown as typeof Keyv, () => undefined);
  });
});

describe.each(KEYV_VERSIONS)("holdfast/keyv with Keyv $version", ({ version, Keyv, createKeyv }) => {
  /** Makes a Keyv store only the `id` of each value. */
  function keepOnlyIds(keyv: Keyv): void {
    const shorten = (entry: { value: { id: unknown } }): void => void (entry.value = { id: entry.value.id });
    if (version === 5) (keyv as unknown as Keyv5).hooks.addHandler("preSet", shorten);
    else keyv.onHook("before:set", shorten);
  }

  test("createKeyv makes an instance of the program's Keyv", async () => {
    expect(createKeyv(await openHere(":memory:"))).toBeInstanceOf(Keyv);
  });

  test("cache-manager caches in a program's own Keyv", async () => {
    const cache = createCache({ stores: [new Keyv(closedLater(new KeyvHoldfast(":memory:")))] });

    expect([await cache.wrap("a", () => 1, 3_600_000), await cache.wrap("a", () => 2)]).toEqual([1, 1]);
  });

  test("works under cache-manager", async () => {
    const cache = createCache({ stores: [createKeyv(":memory:")] });
    let loadsCount = 0;
    const load = (): Promise<unknown> => cache.wrap("page", () => ({ number: (loadsCount += 1) }), 3_600_000);

    expect([await load(), await load()]).toEqual([{ number: 1 }, { number: 1 }]);
    expect(await cache.ttl("page")).toBeGreaterThan(Date.now());
    await cache.del("page");
    expect(await load()).toEqual({ number: 2 });
    await cache.mset<unknown>([
      { key: "a", value: 1 },
      { key: "b", value: Buffer.from([2]) },
    ]);
    expect(await cache.mget(["a", "b", "c"])).toEqual([1, Buffer.from([2]), undefined]);
    await cache.clear();
    expect(await cache.get("a")).toBeUndefined();
    await cache.disconnect();
  });

  test("caches under keys of any length, and gives them back whole", async () => {
    const cache = createKeyv({ db: await openHere(":memory:"), namespace: "n".repeat(2000) });
    const keys = [1, 2].map((page) => `https://example.org/?${"q".repeat(5000)}&page=${page}`);

    expect(await cache.setMany(keys.map((key, value) => ({ key, value })))).toEqual([true, true]);

    expect(await cache.get(keys)).toEqual([0, 1]);
    const entries = await all(cache.iterator());
    expect(new Map(entries)).toEqual(new Map(keys.map((key, value) => [key, value])));
  });

  test("clear leaves a namespace whose name begins alike", async () => {
    const db = await openHere(":memory:");
    const caches = ["user", "user:admin", "user/x"].map((namespace) => createKeyv(db, { namespace }));
    await Promise.all(caches.map((cache) => cache.set("ada", 1)));

    await caches[0]?.clear();

    expect(await Promise.all(caches.map((cache) => cache.has("ada")))).toEqual([false, true, true]);
  });

  test("of many deletions at once, one for each entry tells that it was there", async () => {
    const cache = createKeyv(await openHere(":memory:"));
    const keys = Array.from({ length: 300 }, (_, index) => `key${index}`);
    await Promise.all(keys.map((key) => cache.set(key, 1)));

    const results = await Promise.all(keys.flatMap((key) => [cache.delete(key), cache.delete(key)]));

    expect(results).toEqual(keys.flatMap(() => [true, false]));
  });

  test("a ttl of 0 or Infinity has no end, and one that is over ends the entry", async () => {
    const store = closedLater(new DefaultStore(":memory:"));
    const ttls = [0, Infinity, Number.MAX_SAFE_INTEGER, 3_600_000.5, -1];

    for (const ttl of ttls) await store.set(String(ttl), "v", ttl);

    expect(await store.hasMany(ttls.map(String))).toEqual([true, true, true, true, false]);
  });

  test("an entry beyond the limit is not stored, and its error is emitted", async () => {
    const cache = createKeyv(await openHere(":memory:"), { limitBytes: 4096 });
    const errors: unknown[] = [];
    cache.on("error", (error) => errors.push(error));

    const results = await cache.setMany<unknown>([
      { key: "large", value: "x".repeat(5000) },
      { key: "small", value: 1 },
    ]);

    expect(results).toEqual([false, true]);
    expect(errors).toMatchObject([{ code: "ERR_HOLDFAST_DATASET_FULL" }]);
  });

  test("a new dataset has no limit, and an existing one keeps what it has", async () => {
    const limitOf = async (db: Database, options?: object): Promise<number | undefined> => {
      await new KeyvHoldfast(db, options).has("a");
      return (await (await db.dataset("keyv")).usage())?.limitBytes;
    };
    const db = await openHere(await newFolder());

    expect([await limitOf(db), await limitOf(db, { limitBytes: MIB }), await limitOf(db)]).toEqual([
      undefined,
      MIB,
      MIB,
    ]);
    await new KeyvHoldfast(db, { limitBytes: Infinity }).set("a", "1");
    expect(await limitOf(db)).toBeUndefined();
  });

  test(
    "two processes share a full cache, and one goes on when the other is killed amid its writes",
    { tags: "long" },
    async () => {
      const folder = await newFolder();
      const other = new Program(
        folder,
        `const cache = ${imported("holdfast/keyv")}.createKeyv(open(folder), { limitBytes: 50000 });
      await cache.setMany(Array.from({ length: 400 }, (_, index) => ({ key: "other" + index, value: 1 })));
      console.log("full");
      for (let index = 400; ; index++) await cache.set("other" + index, 1);`,
      );
      expect(await other.line()).toBe("full");
      const db = await openHere(folder);
      const cache = createKeyv(db);
      for (let index = 0; index < 12; index += 1) expect(await cache.set(`own${index}`, 1)).toBe(true);

      other.child.kill("SIGKILL");
      expect(await other.exit()).toBe("SIGKILL");
      expect(await cache.set("last", 1)).toBe(true);

      const items = await db.dataset("keyv", { encoding: "text" });
      const sizes = (await all(items.scan())).map(({ key, value }) => 128 + key.length + value.length);
      const usedBytes = sizes.reduce((sum, size) => sum + size);
      expect(await items.usage()).toMatchObject({ limitBytes: 50_000, usedBytes });
      expect(usedBytes).toBeLessThanOrEqual(50_000);
      expect(await cache.get(["other0", "last"])).toEqual([undefined, 1]);
    },
  );

  test("goes on after an eviction", async () => {
    const { db, evict } = await evictable();
    const cache = createKeyv(db);
    await cache.set("before", 1);

    const rejoined = new Promise<void>((resolve) => db.once("rejoined", resolve));
    await evict();
    await db.datasets();
    await rejoined;

    expect(await cache.set("after", 2)).toBe(true);
    expect(await cache.get(["before", "after"])).toEqual([1, 2]);
  });

  test("the iterator of createKeyv does not overtake a set that was not awaited", async () => {
    const keyv = createKeyv(await openHere(":memory:"));

    const [, first] = await Promise.all([keyv.set("a", 1), keyv.iterator().next()]);

    expect(first?.value).toEqual(["a", 1]);
  });

  test("a Keyv may change its namespace after the program has added an error listener to its store", async () => {
    const store = closedLater(new KeyvHoldfast(":memory:"));
    const keyv = new Keyv({ store });

    store.on("error", () => {});
    keyv.namespace = "users";
    await keyv.set("ada", 1815);

    expect([store.namespace, await keyv.get("ada")]).toEqual(["users", 1815]);
    expect(() => new Keyv({ store })).toThrow("give each Keyv a store of its own");
    expect(store.namespace).toBe("users");
  });

  test("a second Keyv on one store is refused, and the first keeps its entries and may change its namespace", async () => {
    const store = closedLater(new KeyvHoldfast(":memory:")).on("error", () => {});
    const users = new Keyv({ store, namespace: "users" });
    await users.set("ada", 1815);

    expect(() => new Keyv({ store, namespace: "cache" })).toThrow("give each Keyv a store of its own");

    expect(await users.get("ada")).toBe(1815);
    users.namespace = "guests";
    expect(await users.get("ada")).toBeUndefined();
  });

  test("a circular value reaches the hooks of createKeyv, and fails setMany as in any Keyv", async () => {
    const keyv = createKeyv(await openHere(await newFolder()));
    const errors: unknown[] = [];
    keyv.on("error", (error) => errors.push(error));
    const value: Record<string, unknown> = { id: 1 };
    value["self"] = value["other"] = value;

    expect(await keyv.setMany([{ key: "a", value }])).toEqual([false]);
    expect(errors).toMatchObject([{ name: "RangeError" }]);
    keepOnlyIds(keyv);

    expect([await keyv.set("a", value), await keyv.get("a")]).toEqual([true, { id: 1 }]);
  });

  test("a value above the limit is stored if the compression of createKeyv shortens it", async () => {
    const keyv = createKeyv(await openHere(await newFolder()));
    const long = "x".repeat(17 << 20);
    keyv.compression = {
      compress: async (text) => text.replace(long, "short"),
      decompress: async (text) => text.replace("short", long),
    };

    expect([await keyv.set("a", long), (await keyv.get("a")).length]).toEqual([true, 17 << 20]);
  });

  test("a value with shared parts is stored if a hook of createKeyv shortens it", async () => {
    const keyv = createKeyv(await openHere(await newFolder()));
    const modules: object[] = [];
    for (let id = 0; id < 30; id += 1) modules.push({ id, needs: [...modules] });
    keepOnlyIds(keyv);

    expect([await keyv.set("a", modules.at(-1)), await keyv.get("a")]).toEqual([true, { id: 29 }]);
  });
});
