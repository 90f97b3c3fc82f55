/* The calls of a database, in one process. */
import { newFolder } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
// Without patient times: only checks of arguments use this call.
import { open } from "../src/index.ts";
import { all, openHere } from "./stage.ts";

const CLOSED = { code: "ERR_HOLDFAST_CLOSED" };

test("stores JSON under text keys", async () => {
  const db = await openHere<{ born: number }>(":memory:");

  await db.put("user/ada", { born: 1815 });
  await db.batch([{ key: "user/alan", value: { born: 1912 } }, { key: "user/none" }]);

  expect(await db.getMany(["user/ada", "user/none"])).toEqual([{ born: 1815 }, undefined]);
  expect([await db.has("user/ada"), await db.has("user/none")]).toEqual([true, false]);
  expect(await all(db.scan({ prefix: "user/", reverse: true }))).toEqual([
    { key: "user/alan", value: { born: 1912 } },
    { key: "user/ada", value: { born: 1815 } },
  ]);
  expect(await db.compareAndSet("user/ada", { born: 1815 }, undefined)).toBe(true);
  expect(await db.increment("visits", 2)).toBe(2);
  expect([await db.deleteRange({ prefix: "user/" }), await db.count()]).toEqual([1, 1]);
});

test.each([-1, 0, 0.5, Number.NaN])(
  "an increment refuses the lifetime %d, and those beside it count",
  async (expiresMs) => {
    const db = await openHere(":memory:");

    const outcomes = await Promise.allSettled([db.increment("n", 1, { expiresMs }), db.increment("n", 2)]);

    expect(outcomes).toEqual([
      {
        status: "rejected",
        reason: expect.objectContaining({
          name: "RangeError",
          message: expect.stringContaining("expiresMs"),
        }),
      },
      { status: "fulfilled", value: 2 },
    ]);
  },
);

test("two databases in memory have nothing in common", async () => {
  const [one, other] = [await openHere(":memory:"), await openHere(":memory:")];

  await one.put("a", 1);

  expect(await other.get("a")).toBeUndefined();
});

test("a time may be a Date", async () => {
  const db = await openHere(":memory:");
  const end = new Date(Date.now() + 3_600_000);

  await db.put("a", 1, { expiresAtMs: end });

  expect(await db.lifetime("a")).toMatchObject({ expiresAtMs: end.getTime() });
});

describe("what JSON cannot carry is refused, and the former value stays", () => {
  const cycle: Record<string, unknown> = {};
  cycle["self"] = cycle;

  test.each([
    ["undefined", undefined],
    ["a bigint", { id: 1n }],
    ["a cycle", cycle],
    ["NaN", Number.NaN],
    ["a Map", new Map([["a", 1]])],
  ])("%s", async (_, value) => {
    const db = await openHere(":memory:", { encoding: "json" });
    await db.put("a", 1);

    await expect(db.put("a", value)).rejects.toThrow(/^value .*JSON (?:can hold|stores as)/);
    await expect(db.batch([{ key: "a", value }])).rejects.toThrow(TypeError);
    await expect(db.transaction((transaction) => transaction.put("a", value))).rejects.toThrow(TypeError);

    expect(await db.get("a")).toBe(1);
  });
});

test("unknown options are refused", async () => {
  const db = await openHere(":memory:");
  const options: object = { colour: "red" };

  const calls = [
    open(":memory:", options),
    db.get("a", options),
    db.put("a", 1, options),
    db.batch([{ key: "a", value: 1, ...options }]),
    db.count(options),
    db.scan(options).next(),
    db.lock("a", options),
    db.dataset("a", options),
    db.transaction((transaction) => transaction.put("a", 1, options)),
  ];

  await Promise.all(calls.map((call) => expect(call).rejects.toThrow('"colour"')));
  expect(await db.count()).toBe(0);
});

test("a value is stored as it was at the call", async () => {
  const db = await openHere(":memory:");
  const images = await db.dataset("images", { encoding: "bytes" });
  const [value, bytes] = [{ count: 1 }, Uint8Array.of(1)];

  const writes = [db.put("a", value), images.put("a", bytes)];
  value.count = 2;
  bytes.fill(2);
  await Promise.all(writes);

  expect([await db.get("a"), await images.get("a")]).toEqual([{ count: 1 }, Uint8Array.of(1)]);
});

test("a transaction spans datasets, and only those of its location", async () => {
  const db = await openHere(":memory:");
  const log = await db.dataset("shop/log", { encoding: "text" });
  const foreign = await openHere(":memory:");

  const book = (name: string): Promise<void> =>
    db.transaction(async (transaction) => {
      if ((await transaction.count({ prefix: "seat/" })) >= 3) return;
      transaction.put(`seat/${name}`, true);
      transaction.in(log).put(name, "booked");
    });
  await Promise.all(["a", "b", "c", "d", "e"].map(book));

  expect([await db.count(), await log.count()]).toEqual([3, 3]);
  await expect(db.transaction((transaction) => transaction.in(foreign))).rejects.toThrow("the same location");
});

test("a snapshot can be read and rolled back to", async () => {
  const db = await openHere(":memory:");
  await db.put("a", 1);
  await db.snapshot("monday");
  await db.put("a", 2);

  expect([await db.at("monday").get("a"), await db.at("monday").count()]).toEqual([1, 1]);
  await expect(db.snapshot("monday")).rejects.toMatchObject({ code: "ERR_HOLDFAST_SNAPSHOT_EXISTS" });
  await db.rollback("monday");
  await db.destroySnapshot("monday");

  expect([await db.get("a"), await db.snapshots()]).toEqual([1, []]);
});

test("the tokens of locks rise, and survive JSON", async () => {
  const db = await openHere(":memory:");
  const first = await db.lock("report");
  expect(await db.tryLock("report")).toBeUndefined();
  await first.release();

  const second = await db.lock("report");

  expect(second.token > first.token).toBe(true);
  expect(JSON.parse(JSON.stringify(second))).toMatchObject({ name: "report", token: second.token });
});

describe("two handles on one folder", () => {
  test("share one membership, whatever the spelling", async () => {
    const folder = await newFolder();
    await openHere(folder, { volume: { name: "first" } });

    await expect(open(`${folder}/../data/volume.hf`, { volume: { name: "second" } })).rejects.toThrow(
      'other "volume" options',
    );
  });

  test("close one by one, each with what it holds", async () => {
    const folder = await newFolder();
    const [one, other] = [await openHere(folder), await openHere(folder)];
    await one.put("online", true, { ephemeral: true });
    await Promise.all([one.lock("held"), other.lock("wanted")]);
    const watcher = one.watch({ prefix: "never" });
    await watcher.ready;
    const [events, waiting] = [all(watcher), one.lock("wanted").catch((error: unknown) => error)];
    const write = one.put("last", 1);

    await one.close();

    await write;
    expect([await events, await waiting]).toMatchObject([[], CLOSED]);
    await expect(one.get("last")).rejects.toMatchObject(CLOSED);
    expect(await other.getMany(["last", "online"])).toEqual([1, undefined]);
    expect(await other.tryLock("held")).toBeDefined();
  });
});
