/* A program uses a collection only if it knows every migration that has begun there. */
import { join } from "node:path";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import type { Database } from "../../src/index.ts";
import { all, clientHere, openHere } from "../stage.ts";
import { withRawItems } from "./raw-items.ts";

const UNLISTED = { code: "ERR_HOLDFAST_MIGRATION_LIST" };
const PENDING = { code: "ERR_HOLDFAST_MIGRATION_PENDING" };
const indexes = { steps: { fields: ["steps"] } } as const;

/** Each leaves its name in the record. */
const step = (name: string) => ({
  name,
  change: (thing: { steps: string }) => ({ steps: thing.steps + name }),
});

async function withRecord(db: Pick<Database, "collection">, ...names: string[]) {
  const bare = await db.collection<{ steps: string }>("things", { anyShape: true });
  await bare.put("key", { steps: "" });
  await db.collection("things", { migrations: names.map(step) });
  return bare;
}

test.for([
  {
    change: "renumbers",
    list: ["a", "x"],
    message: /"b" has begun in "things" as migrations\[1\].*lists "x"/,
  },
  { change: "squashes", list: ["ab"], message: /"a" has begun.*lists "ab"/ },
  { change: "swaps", list: ["b", "a"], message: /"a" has begun.*lists "b"/ },
  { change: "adds a late one to", list: ["a", "x", "b"], message: /"b" has begun.*lists "x"/ },
  { change: "is from before", list: ["a"], message: /"b" has begun.*does not list it.*upcoming/ },
])(
  "a release that $change the migrations is refused with the first difference",
  async ({ list, message }) => {
    const folder = await newFolder();
    const db = await openHere(folder);
    const bare = await withRecord(db, "a", "b");

    for (const each of [db, await openHere(folder, { readOnly: true })])
      await expect(each.collection("things", { migrations: list.map(step) })).rejects.toMatchObject({
        ...UNLISTED,
        message: expect.stringMatching(message),
      });

    expect(await bare.get("key")).toEqual({ steps: "ab" });
  },
);

test("a handle that declares anything needs the list, and one that declares nothing has that of the last call", async () => {
  const db = await openHere(":memory:");
  await withRecord(db, "a");

  for (const options of [{ indexes }, { validator: z.looseObject({}) }, { migrations: [] }])
    await expect(db.collection("things", options)).rejects.toMatchObject(UNLISTED);

  expect(await (await db.collection("things", { create: false })).indexes()).toEqual([]);
});

test("an upcoming migration records nothing, and its program goes on when it runs", async () => {
  const db = await openHere(":memory:");
  await withRecord(db);
  const first = { migrations: [{ name: "a", upcoming: true }] } as const;
  const things = await db.collection("things", first);
  await db.collection("things", { migrations: [] });

  await db.collection("things", { migrations: [step("a")] });

  expect(await things.get("key")).toEqual({ steps: "a" });
  expect(await (await db.collection("things", first)).get("key")).toEqual({ steps: "a" });
});

test("a retired migration must have finished, unless the collection is empty", async () => {
  const db = await openHere(":memory:");
  const bare = await withRecord(db);
  const migrations = [{ name: "a", retired: true } as const, step("b")];

  await expect(db.collection("things", { migrations })).rejects.toMatchObject({
    ...PENDING,
    message: expect.stringContaining("first start a release that still has its function"),
  });
  await db.collection("things", { migrations: [step("a")] });
  await db.collection("things", { migrations });
  expect(await bare.get("key")).toEqual({ steps: "ab" });

  await (await db.collection("fresh", { migrations })).put("key", { steps: "" });
  expect(await (await db.collection("fresh", { migrations })).get("key")).toEqual({ steps: "" });
  await expect(db.collection("fresh", { migrations: [step("b")] })).rejects.toMatchObject(UNLISTED);
});

test("the names that an earlier release has stored are accepted in any order, once", async () => {
  const folder = await newFolder();
  const db = await openHere(folder);
  const bare = await withRecord(db);
  await withRawItems(folder, (items) => {
    for (const name of "ab") items.put(`m${name}`, JSON.stringify({ doneCount: 1, isDone: true }));
  });
  const start = (...names: string[]) => db.collection("things", { migrations: names.map(step) });

  await expect(start("b")).rejects.toMatchObject({ facts: { migration: "a" } });
  await start("b", "a");

  await expect(start("a", "b")).rejects.toMatchObject(UNLISTED);
  expect(await bare.get("key")).toEqual({ steps: "" });
});

describe.each(["member", "client"])("the open handle of a %s", (kind) => {
  async function opened() {
    const folder = await newFolder();
    const db = await openHere(folder);
    const bare = await withRecord(db);
    if (kind === "member") return { db, bare, user: db };
    const volume = await openPatientVolume(join(folder, "volume.hf"));
    onTestFinished(() => volume.close());
    return { db, bare, user: (await clientHere(volume)) as unknown as Database };
  }

  test("fails each call once an unknown migration has begun", async () => {
    const { db, bare, user } = await opened();
    const things = await user.collection("things", { indexes });
    await bare.snapshot("before");
    await db.collection("things", { migrations: [step("a")] });
    await bare.snapshot("after");
    const [index, record] = [things.by("steps"), { steps: "old" }];

    const calls = {
      get: () => things.get("key"),
      getMany: () => things.getMany(["key"]),
      has: () => things.has("key"),
      page: () => things.page({ limit: 1 }),
      scan: () => all(things.scan()),
      count: () => things.count(),
      find: () => index.get("a"),
      indexPage: () => index.page({ limit: 1 }),
      indexScan: () => all(index.scan()),
      filteredPage: () => things.page({ limit: 1, filter: () => true }),
      filteredCount: () => index.count({ filter: () => true }),
      keys: () => all(index.keys()),
      indexCount: () => index.count(),
      put: () => things.put("key", record),
      update: () => things.update("key", () => record),
      delete: () => things.delete("key"),
      deleteRange: () => things.deleteRange({ all: true }),
      indexDeleteRange: () => index.deleteRange({ all: true }),
      snapshot: () => things.at("after").get("key"),
      readWithin: () => user.transaction((tx) => tx.in(things).get("key")),
      scanWithin: () => user.transaction((tx) => all(tx.in(things).scan())),
      writeWithin: () => user.transaction((tx) => tx.in(things).put("key", record)),
    };
    for (const [name, call] of Object.entries(calls))
      expect({ name, outcome: await call().catch((error: unknown) => error) }).toMatchObject({
        name,
        outcome: UNLISTED,
      });

    expect([await bare.get("key"), await things.at("before").get("key")]).toEqual([
      { steps: "a" },
      { steps: "" },
    ]);
    await (kind === "member" ? things : bare).rollback("before");
    expect(await things.get("key")).toEqual({ steps: "" });
  });

  test("fails once another handle has rolled back to the time before its migration", async () => {
    const { db, bare, user } = await opened();
    await bare.snapshot("before");
    const things = await user.collection("things", { migrations: [step("a")] });

    await bare.rollback("before");

    await expect(things.put("new", { steps: "a" })).rejects.toMatchObject(PENDING);
    await expect(things.get("key")).rejects.toMatchObject(PENDING);
    await db.collection("things", { migrations: [step("a")] });
    expect(await things.get("key")).toEqual({ steps: "a" });
  });

  test.for(["next", "pages"])(
    "ends its watch before an unknown shape, and the next release misses nothing (%s)",
    async (way) => {
      const { db, bare, user } = await opened();
      const watcher = (await user.collection("things", { indexes })).watch();
      const steps = way === "next" ? watcher : watcher.pages()[Symbol.asyncIterator]();
      await watcher.ready;
      await bare.put("key", { steps: "old" });
      await steps.next();

      const things = await db.collection("things", { migrations: [step("a")] });

      await expect(steps.next()).rejects.toMatchObject(UNLISTED);
      await using resumed = things.watch({ from: watcher.position });
      expect((await resumed.next()).value).toMatchObject({ value: { steps: "olda" } });
    },
  );

  test("delivers no change of a migration that was rolled back while its watcher lagged", async () => {
    const { db, bare, user } = await opened();
    await bare.snapshot("before");
    const lagging = (await user.collection("things", { indexes })).watch();
    // This watcher leaves the changes in the memory of the member.
    await using prompt = (await user.collection("things", { anyShape: true })).watch();
    await Promise.all([lagging.ready, prompt.ready]);
    await db.collection("things", { migrations: [step("a")] });
    await prompt.next();

    await bare.rollback("before");

    await expect(lagging.next()).rejects.toMatchObject({
      code: "ERR_HOLDFAST_WATCH_EXPIRED",
      facts: { reason: "ended" },
    });
  });

  test("delivers the changes that later ones have overwritten, until an unknown migration begins", async () => {
    const { db, bare, user } = await opened();
    const watcher = (await user.collection("things", { indexes })).watch();
    await watcher.ready;
    for (const steps of "1234") await bare.put("key", { steps });
    for (const steps of "123") expect((await watcher.next()).value).toMatchObject({ value: { steps } });

    await db.collection("things", { migrations: [step("a")] });

    expect((await watcher.next()).value).toMatchObject({ value: { steps: "4" } });
    await expect(watcher.next()).rejects.toMatchObject(UNLISTED);
  });

  test("ends its watch without an error when it closes", async () => {
    const { bare, user } = await opened();
    const watcher = (await user.collection("things", { indexes })).watch();
    await watcher.ready;
    await bare.batch(["a", "b", "c"].map((key) => ({ key, value: { steps: "" } })));
    await watcher.next();

    const closing = user.close();

    await expect(all(watcher)).resolves.toBeInstanceOf(Array);
    await closing;
  });
});
