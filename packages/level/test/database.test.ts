import { expect, test } from "vitest";
import type { HoldfastLevelOptions } from "../src/index.ts";
import { closing, MIB, newFolder, newVolume, patientLevel, puts } from "./rig.ts";

const K = { gte: "k", lt: "l" };

async function opened(options: HoldfastLevelOptions<string, string> = {}) {
  const { url, volume } = await newVolume();
  const dataset = await volume.dataset();
  const db = closing(patientLevel(dataset, options));
  await db.open();
  return { url, dataset, db };
}

test("the entries are the items of the dataset, which stays open", async () => {
  const { db, dataset } = await opened();
  await dataset.put("grace", "\uFEFF1906");

  expect(await db.get("grace")).toBe("\uFEFF1906");
  await Promise.all([db.put("half\uD800", "\uD800"), db.put("ada", "1815"), db.close()]);

  expect(
    (await dataset.getMany(["ada", "half\uFFFD"])).map((value) => Buffer.from(value ?? "").toString()),
  ).toEqual(["1815", "\uFFFD"]);
});

test("a clear with a bound or a mode that Level lacks deletes nothing", async () => {
  const { db } = await opened();
  await db.put("k", "kept");

  for (const options of [{ prefix: "log/" }, { ...K, dryRun: true }])
    await expect(db.clear(options as object)).rejects.toThrow("options has no");

  expect(await db.get("k")).toBe("kept");
});

test("a buffer may be changed as soon as the call has returned", async () => {
  const { db } = await opened();
  const buffer = Buffer.from("k");

  const writes = [
    db.put("a", "first"),
    db.put(buffer, buffer, { keyEncoding: "buffer", valueEncoding: "buffer" }),
  ];
  buffer.fill(0);
  await Promise.all(writes);

  expect(await db.get("k")).toBe("k");
});

test("a key or value that is too long fails its own call only, and such a key is absent", async () => {
  const { db } = await opened();
  const long = "é".repeat(513);

  const calls = [
    db.put("a", "1"),
    db.put("b", "2"),
    db.put(long, "3"),
    db.put("c", "x".repeat(16 * MIB + 1)),
    db.del(long),
  ];

  expect(await Promise.all(calls.map((call) => call.catch(({ code }: { code: string }) => code)))).toEqual([
    undefined,
    undefined,
    "ERR_HOLDFAST_KEY_TOO_LONG",
    "ERR_HOLDFAST_VALUE_TOO_LONG",
    undefined,
  ]);
  expect(await db.getMany(["a", long, "b", "c"])).toEqual(["1", undefined, "2", undefined]);
});

test("a batch beyond the limit of a transaction writes nothing, unless it may be split", async () => {
  const { db, dataset } = await opened();
  const batch = puts(300, "x".repeat(10_000));

  await expect(db.batch(batch)).rejects.toMatchObject({ code: "ERR_HOLDFAST_TRANSACTION_TOO_LARGE" });
  expect(await db.keys(K).all()).toEqual([]);
  await closing(patientLevel(dataset, { splitsLargeBatches: true })).batch(batch);
  expect(await db.keys(K).all()).toHaveLength(300);
});

test("iterators take no snapshot of the volume until their before-images exceed 16 MiB", async () => {
  const { db, dataset } = await opened();
  const batch = puts(100, "x".repeat(10_000));
  await db.batch(batch);
  const iterators = Array.from({ length: 30 }, () => db.values(K));
  await iterators[0]?.next();

  await db.batch(puts(30, "new"));
  expect(await dataset.snapshots()).toEqual([]);
  await db.batch(puts(200, "newer"));
  expect(await dataset.snapshots()).toHaveLength(1);

  expect(await iterators[0]?.all()).toEqual(batch.slice(1).map(({ value }) => value));
  expect(await iterators[1]?.all()).toEqual(batch.map(({ value }) => value));
  await db.close();
  expect(await dataset.snapshots()).toEqual([]);
});

test("an explicit snapshot holds against another member, whose later writes an iterator shows", async () => {
  const { db, dataset, url } = await opened();
  const other = closing(patientLevel(url));
  await other.put("k1", "old");
  const [snapshot, iterator] = [db.snapshot(), db.iterator(K)];
  await snapshot.ready();

  await other.batch().del("k1").put("k2", "new").write();

  expect(await db.iterator({ snapshot }).all()).toEqual([["k1", "old"]]);
  expect(await iterator.all()).toEqual([["k2", "new"]]);
  await expect(other.get("k1", { snapshot })).rejects.toThrow("a snapshot of this database");
  await snapshot.close();
  expect(await dataset.snapshots()).toEqual([]);
});

test("a read that waits for another member does not see a deletion that was called after it", async () => {
  const { db, url } = await opened();
  const other = closing(patientLevel(url));
  await Promise.all([other.put("a", "1"), other.put("b", "2")]);

  expect(await Promise.all([db.getMany(["a", "b"]), db.del("a")])).toEqual([["1", "2"], undefined]);
});

test("snapshots that are called for together share one of the volume's 256", async () => {
  const { db, dataset } = await opened();

  await Promise.all(Array.from({ length: 300 }, () => db.snapshot().ready()));

  expect((await dataset.snapshots()).length).toBeLessThanOrEqual(2);
});

test("clear works in steps, spares a key that is added later, and ends before the database closes", async () => {
  const { db } = await opened();
  await db.batch(puts(4200, ""));

  await Promise.all([db.clear(K), db.put("kz", "later"), db.close()]);

  await db.open();
  expect(await db.keys(K).all()).toEqual(["kz"]);
});

test("a loop of cached reads lets timers run", async () => {
  const { db } = await opened();
  await db.put("a", "1");
  let hasRun = false;
  setImmediate(() => (hasRun = true));

  for (let count = 0; count < 2100; count += 1) await db.get("a");

  expect(hasRun).toBe(true);
});

test("a wrong argument is refused by its name", async () => {
  const { db, dataset } = await opened();

  for (const location of ["", undefined, {}, 7])
    expect(() => patientLevel(location as never)).toThrow("location must be");
  expect(() => patientLevel(dataset, { dataset: "other" })).toThrow("options.dataset");
  expect(() => patientLevel(dataset, { sizeBytes: "1G" as never })).toThrow("options.sizeBytes");
  await expect(db.import("./old" as never)).rejects.toThrow("source must be");
});

test("a relaxed database keeps the order of writes with and without sync, and refuses another durability", async () => {
  const folder = await newFolder();
  const db = closing(patientLevel(folder, { durability: "relaxed", sizeBytes: 16 * 2 ** 20 }));

  await Promise.all([
    db.put("a", "1", { sync: true }),
    db.put("a", "2"),
    db.put("b", "1"),
    db.del("b", { sync: true }),
  ]);

  expect(await db.iterator().all()).toEqual([["a", "2"]]);
  expect(() => patientLevel(folder, { durability: "none" } as object)).toThrow(/durability/);
});
