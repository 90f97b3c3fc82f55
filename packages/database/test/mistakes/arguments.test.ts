import { describe, expect, test } from "vitest";
import type { ItemLifetimeOptions, ItemsHandle, KeyRangeOptions } from "../../src/index.ts";
import { all, openHere } from "../stage.ts";

const flip = (bytes: Uint8Array): Buffer => Buffer.from(bytes.map((byte) => byte ^ 0x5a));
const CIPHER = {
  encode: (value: unknown) => flip(Buffer.from(JSON.stringify(value))),
  decode: (bytes: Uint8Array): unknown => JSON.parse(flip(bytes).toString()),
};

async function orders() {
  const db = await openHere(":memory:");
  await db.batch([1, 2, 3].map((id) => ({ key: `order/${id}`, value: id })));
  return db;
}

describe("ranges", () => {
  test.each<[KeyRangeOptions, string]>([
    [{ prefix: "order/", from: "2" }, 'such as "order/2"'],
    [{ prefix: "order/", before: "x" }, 'such as "order/x"'],
    [{ from: "order/3", to: "order/1", reverse: true }, "swap them"],
    [{ after: "order/3", before: "order/1", reverse: true }, "swap them"],
    [{ from: "order/3", before: "order/1", reverse: true }, "swap them"],
    [{ after: "order/3", to: "order/1", reverse: true }, "swap them"],
    [{ from: "order/2", before: "order/10" }, "pad their numbers"],
    [{ from: "order/2", to: "order/10" }, "pad their numbers"],
  ])("%j does not silently select everything or nothing", async (range, advice) => {
    const db = await orders();
    await db.snapshot("past");
    const reads: ((items: Pick<ItemsHandle, "scan" | "keys" | "page" | "count">) => Promise<unknown>)[] = [
      (items) => all(items.scan(range)),
      (items) => all(items.keys(range)),
      (items) => items.page({ ...range, limit: 5 }),
      (items) => items.count(range),
    ];

    for (const read of reads) await expect(read(db.at("past"))).rejects.toThrow(advice);
    for (const call of [...reads, (items: ItemsHandle) => items.deleteRange(range)]) {
      await expect(call(db)).rejects.toThrow(advice);
      await expect(db.transaction(call)).rejects.toThrow(advice);
    }
    expect(await db.count()).toBe(3);
  });

  test.each<KeyRangeOptions>([
    { prefix: "order/", before: undefined },
    { prefix: undefined, to: "order/2" },
    { prefix: "order/", to: "order/undefined" },
    { prefix: "order/", before: "order/000NaN" },
    { prefix: "order/", before: "order/undefined/" },
    { prefix: "order/", before: "order/[object Promise]" },
    { prefix: "order/", before: "order/undefined-01-01" },
    { prefix: "order/", before: "order/undefinedT00:00" },
    { before: "order/null0101" },
    { before: "order/000NaN/x" },
    { before: "order/[object Object]/2026" },
  ])("a missing value in %o does not widen a deletion", async (range) => {
    const db = await orders();

    await expect(db.deleteRange(range)).rejects.toMatchObject({ name: "TypeError", code: "mistake.range" });
    expect(await db.count()).toBe(3);
  });

  test.each<KeyRangeOptions>([
    { prefix: "dev/null/", before: "dev/null/2026" },
    { before: "nullable/1" },
    { before: "id/X7NaNQ3" },
  ])("%j has no missing value that widens a deletion", async (range) => {
    expect(await (await orders()).deleteRange(range)).toBe(0);
  });

  test.each<[KeyRangeOptions, number]>([
    [{ prefix: "order/", after: undefined }, 3],
    [{ prefix: undefined, before: undefined, reverse: true }, 3],
    [{ prefix: "order/", before: "\uFFFF", reverse: true }, 3],
    [{ prefix: "order/", before: "order0" }, 3],
    [{ after: "order/3", to: "order/3" }, 0],
    [{ from: "order/4", to: "order/3" }, 0],
    [{ from: "order/1", before: "order/1", reverse: true }, 0],
  ])("paging with %o is no mistake", async (range, count) => {
    expect(await (await orders()).page({ ...range, limit: 5 })).toHaveLength(count);
  });
});

describe("lifetimes", () => {
  test.each<[string, ItemLifetimeOptions]>([
    ["a time in seconds", { expiresAtMs: Math.floor(Date.now() / 1000) + 60 }],
    ["a duration as a time", { expiresAtMs: 60_000 }],
    ["a time as a duration", { expiresMs: Date.now() + 60_000 }],
  ])("each write refuses %s", async (_name, life) => {
    const [db, key] = [await orders(), "order/1"];

    for (const write of [
      () => db.put(key, 7, life),
      () => db.batch([{ key }, { key, value: 7, ...life }]),
      () => db.compareAndSet(key, 1, 7, life),
      () => db.increment(key, 1, life),
      () => db.setLifetime(key, life),
      () => db.transaction((tx) => tx.put(key, 7, life)),
      () => db.transaction((tx) => tx.increment(key, 1, life)),
    ])
      await expect(write()).rejects.toMatchObject({ code: "mistake.lifetime" });
    expect(await db.page({ limit: 1 })).toEqual([{ key, value: 1 }]);
  });

  test("a past time, a century, and a clock that begins in 1970 are no mistakes", async () => {
    const [db, early] = [await orders(), await openHere(":memory:", { clock: () => 5000 })];

    await db.put("order/1", 1, { expiresAtMs: 0 });
    await db.put("order/2", 1, { expiresAtMs: Date.now() - 60_000 });
    await db.put("order/3", 1, { expiresMs: 3.15e12 });
    await early.put("a", 1, { expiresAtMs: 60_000 });

    expect([await db.count(), await early.count()]).toEqual([1, 1]);
  });
});

describe("encodings", () => {
  test("a dataset does not silently drop the codec of open", async () => {
    const db = await openHere(":memory:", { encoding: CIPHER });

    await expect(db.dataset("users")).rejects.toMatchObject({ code: "mistake.encoding" });
    await db.dataset("plain", { encoding: "json" });

    expect(await db.datasets()).toEqual(["main", "plain"]);
  });

  test("a second handle that forgets the codec writes no clear text", async () => {
    const db = await orders();
    const [forgetful, users] = [await db.dataset("users"), await db.dataset("users", { encoding: CIPHER })];
    await users.put("ada", "secret");

    await expect(forgetful.put("bob", "secret")).rejects.toThrow("has values in a codec");
    await expect(db.transaction((tx) => tx.in(forgetful).get("ada"))).rejects.toThrow(
      "has values in a codec",
    );
    expect([await all(forgetful.keys()), await db.get("order/1")]).toEqual([["ada"], 1]);
  });

  test("increment needs a codec that reads its number", async () => {
    const db = await openHere(":memory:", { encoding: CIPHER });
    const decimal = await db.dataset("decimal", {
      encoding: { encode: String, decode: (bytes) => Number(Buffer.from(bytes).toString()) },
    });

    await expect(db.increment("a")).rejects.toThrow("decimal text");
    await expect(db.transaction((tx) => tx.increment("a"))).rejects.toThrow("decimal text");
    expect([await db.count(), await decimal.increment("a")]).toEqual([0, 1]);
  });
});
