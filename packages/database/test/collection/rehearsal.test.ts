/* A release is tried on all records before it writes one. */
import { DeviceError } from "@holdfast/environment";
import { ScanExpiredError } from "@holdfast/item-store";
import { ReopeningError } from "@holdfast/volume-node";
import { newFolder } from "@holdfast/workplace";
import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import type { CollectionOptions } from "../../src/index.ts";
import { Items } from "../../src/items/items.ts";
import { all, beside, openHere } from "../stage.ts";
import type { Value } from "./model/schemas.ts";
import { withRawItems } from "./raw-items.ts";

const unique = { n: { fields: ["n"], unique: true } } as const;
const numberedKey = (n: number): string => String(n).padStart(4, "0");
const only = (change: (thing: Value, key: string) => object) => [{ name: "only", change }];
const addLevel = only((thing) => ({ ...thing, level: 1 }));

async function filled(count: number, location: string = ":memory:") {
  const db = await openHere(location);
  const bare = await db.collection<Value>("things", { anyShape: true });
  await bare.batch(Array.from({ length: count }, (_, n) => ({ key: numberedKey(n), value: { n } })));
  const start = (options: CollectionOptions<Value>) => db.collection<Value>("things", options);
  const levelsCount = async () => (await all(bare.scan())).filter(({ value }) => value.level === 1).length;
  return { db, bare, start, levelsCount };
}

test("a failed rehearsal counts all problems, lists the first 100, and changes no stored byte", async () => {
  const folder = await newFolder();
  const { start } = await filled(300, folder);
  const older = await start({ migrations: [] });
  const stored = () => withRawItems(folder, (items) => all(items.scan({})));
  const before = await stored();

  const error = await start({
    validator: z.object({ n: z.unknown().refine((n) => n !== 3) }),
    indexes: unique,
    migrations: only(({ n }) => (n === 1 ? JSON.parse("{") : { n: n === 2 ? [] : n < 100 ? n : 0 })),
  }).catch((thrown) => thrown);

  expect(error).toMatchObject({
    code: "ERR_HOLDFAST_MIGRATION_FAILED",
    recordsCount: 300,
    problemsCount: 203,
  });
  expect(error.message).toContain("the first of 203 problems");
  expect(error.problems).toHaveLength(100);
  expect(error.problems.slice(0, 4)).toMatchObject([
    { key: "0001", code: "ERR_HOLDFAST_MIGRATION_FAILED", migration: "only" },
    { key: "0002", code: "ERR_HOLDFAST_NOT_INDEXABLE", index: "n" },
    { key: "0003", code: "ERR_HOLDFAST_RECORD_INVALID", field: "n" },
    { key: "0100", code: "ERR_HOLDFAST_NOT_UNIQUE", otherKey: "0000" },
  ]);
  expect(await stored()).toEqual(before);
  expect(await older.get("0001")).toEqual({ n: 1 });
});

test("a new unique index lists all its duplicates at the first start", async () => {
  const { bare, start } = await filled(3000);
  await bare.batch([7, 2900].map((n) => ({ key: `twin-${n}`, value: { n } })));

  await expect(start({ indexes: unique })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_NOT_UNIQUE",
    problems: [
      { key: "twin-2900", otherKey: "2900" },
      { key: "twin-7", otherKey: "0007" },
    ],
  });
});

test("a unique index that is only stored judges the results, and a new value that meets an old one on the way", async () => {
  const { bare, start } = await filled(50);
  await start({ indexes: unique });

  await expect(start({ migrations: only(({ n }) => ({ n: n === 40 ? 3 : n })) })).rejects.toMatchObject({
    problems: [{ key: "0040", otherKey: "0003" }],
  });
  await expect(start({ migrations: only(({ n }) => ({ n: n + 1 })) })).rejects.toMatchObject({
    message: expect.stringContaining("reaches that record later"),
    facts: { key: "0000", otherKey: "0001" },
    problemsCount: 49,
  });
  await start({ migrations: only(({ n }) => ({ n: n - 1 })) });

  expect((await bare.by("n").get(-1))?.key).toBe("0000");
  expect(await bare.check()).toMatchObject({ entriesCount: 50, problemsCount: 0 });
});

test("a dry run tells what a release would do, or fails as it would, also on a handle that only reads", async () => {
  const folder = await newFolder();
  const { db, bare } = await filled(50, folder);
  const reader = await openHere(folder, { readOnly: true });
  const release = {
    indexes: unique,
    migrations: only(({ n }) => ({ n: n < 10 ? n + 100 : n })),
    dryRun: true,
  } as const;
  const work = { migrations: ["only"], indexes: ["n"] };

  for (const each of [db, reader]) {
    expect(await each.collection("things", release)).toEqual({ ...work, recordsCount: 50, changedCount: 10 });
    expect(await each.collection("missing", release)).toEqual({ ...work, recordsCount: 0, changedCount: 0 });
    await expect(
      each.collection("things", { ...release, migrations: only(() => ({ n: 1 })) }),
    ).rejects.toMatchObject({ problemsCount: 49 });
  }

  expect([await bare.get("0000"), await bare.indexes(), await db.datasets()]).toEqual([
    { n: 0 },
    [],
    ["main", "things"],
  ]);
});

test("a migration that changes nothing is recorded, and tries each record once", async () => {
  const { start } = await filled(1000);
  const change = vi.fn((thing: Value) => thing);

  await start({ migrations: only(change) });

  expect(change.mock.calls.length).toBe(1000);
  expect(await start({ migrations: only(change), dryRun: true } as never)).toMatchObject({ migrations: [] });
  await expect(start({ migrations: [] })).rejects.toMatchObject({ facts: { migration: "only" } });
});

test("a record that the earlier release writes during the rehearsal is still migrated", async () => {
  const { bare, start } = await filled(1000);
  const older = await start({ migrations: [] });
  let written: Promise<void> | undefined;

  await start({
    migrations: only(async (thing) => {
      await (written ??= beside(() => older.put("0500", { n: "500" })));
      return { n: Number(thing.n) };
    }),
  });

  expect(await bare.get("0500")).toEqual({ n: 500 });
});

test("a record that is spoiled after the rehearsal stops the pass, and the database is unhealthy until it goes on", async () => {
  const { db, bare, start, levelsCount } = await filled(200);
  const release = { validator: z.object({ n: z.number(), level: z.number() }), migrations: addLevel };
  const change = async (thing: Value, key: string) => {
    if (key === "0199") await beside(() => bare.put("0100", { n: "spoiled" }));
    return { ...thing, level: 1 };
  };

  const error = await start({ ...release, migrations: only(change) }).catch((thrown) => thrown);

  expect(error).toMatchObject({
    code: "ERR_HOLDFAST_MIGRATION_STOPPED",
    message: expect.stringMatching(/the record "0100".*correct that record.*start this release again/),
    facts: { migration: "only", doneCount: await levelsCount() },
  });
  expect(await db.status()).toMatchObject({
    isHealthy: false,
    problems: [expect.stringMatching(/only.*things.*unfinished/)],
  });
  await bare.put("0100", { n: 100 });
  await start(release);
  expect([await levelsCount(), (await db.status()).isHealthy]).toEqual([200, true]);
});

test("a migration that runs is healthy, and one whose process has gone is not", async () => {
  const { db, start } = await filled(200);
  const stop = new AbortController();
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());

  await expect(
    start({ migrations: addLevel, signal: stop.signal, onProgress: () => stop.abort() }),
  ).rejects.toThrow("cancelled");

  expect((await db.status()).isHealthy).toBe(true);
  vi.advanceTimersByTime(16_000);
  expect((await db.status()).isHealthy).toBe(false);
});

test("a migration that a failed disk stops does not say that the call had no effect", async () => {
  const { start, levelsCount } = await filled(200);
  const place = { device: "disk", offsetBytes: 0n, lengthBytes: 1 };
  const refusal = new ReopeningError(new DeviceError("ERR_HOLDFAST_DEVICE_WRITE", "the disk fails", place));
  const transaction = vi.spyOn(Items.prototype, "transaction");
  onTestFinished(() => transaction.mockRestore());

  const error = await start({
    migrations: addLevel,
    onProgress: () => transaction.mockRejectedValue(refusal),
  }).catch((thrown) => thrown);

  expect(refusal.message).toContain("no effect");
  expect(error).toMatchObject({
    code: "ERR_HOLDFAST_MIGRATION_STOPPED",
    facts: { doneCount: await levelsCount() },
    cause: refusal,
  });
  expect(error.message).toContain("the disk fails");
  expect(error.message).not.toContain("no effect");
});

test("a rehearsal whose scan expires goes on after its last record", async () => {
  const { db } = await filled(100);
  const spy = vi.spyOn(Items.prototype, "scan").mockImplementationOnce(async function* (
    this: Items,
    range: object,
  ) {
    yield* this.scan({ ...range, limit: 40 });
    throw new ScanExpiredError();
  } as never);
  onTestFinished(() => spy.mockRestore());

  const found = await db.collection("things", { indexes: unique, migrations: addLevel, dryRun: true });

  expect([found.recordsCount, spy.mock.calls.length]).toEqual([100, 3]);
});
