/* The function of a migration runs once for each record, and may only read. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { openPatientVolume } from "@holdfast/volume-node/test/patient-volume";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import type { Database } from "../../src/index.ts";
import { all, beside, clientHere, evictable, openHere } from "../stage.ts";
import type { Value } from "./model/schemas.ts";
import { withRawItems } from "./raw-items.ts";

const only = (change: (thing: Value, key: string) => object) => [{ name: "only", change }];
const numberedKey = (n: number): string => String(n).padStart(4, "0");
const REFUSED = { code: "ERR_HOLDFAST_MIGRATION_FAILED", cause: { code: "mistake.migration" } };

/** The results of 30 such records are too many for the heap alone. */
const BIO = "x".repeat(100_000);

async function filled(db: Pick<Database, "collection">, count: number, more: object = {}) {
  const things = await db.collection<Value>("things", { anyShape: true });
  for (let n = 0; n < count; n += 1)
    await things.put(numberedKey(n), { email: `${n === 9 ? 1 : n}@example.org`, ...more });
  return things;
}

function clearingRepeats() {
  const seen = new Set<string>();
  return vi.fn((thing: Value) => {
    const isRepeated = seen.has(thing.email);
    seen.add(thing.email);
    return { ...thing, email: isRepeated ? null : thing.email, isChecked: true };
  });
}

async function clientIn(folder: string): Promise<Database> {
  await openHere(folder);
  const volume = await openPatientVolume(join(folder, "volume.hf"));
  onTestFinished(() => volume.close());
  return (await clientHere(volume)) as unknown as Database;
}

describe.each<[string, (folder: string) => Promise<Database>]>([
  ["a folder", (folder) => openHere(folder)],
  ["a volume's file", async (folder) => (await openHere(folder), openHere(join(folder, "volume.hf")))],
  ["a client", clientIn],
])("with %s", (_, openIn) => {
  test("a migration that remembers the addresses it has seen clears only the repeated one, and leaves no results", async () => {
    const folder = await newFolder();
    const db = await openIn(folder);
    const things = await filled(db, 30, { bio: BIO });
    const [change, files] = [clearingRepeats(), await readdir(folder)];

    await db.collection("things", {
      migrations: only(change),
      indexes: { email: { fields: ["email"], unique: true } },
    });

    const records = await all(things.scan());
    expect(records.filter(({ value }) => value.email === null).map(({ key }) => key)).toEqual(["0009"]);
    expect(records.filter(({ value }) => value.isChecked && value.bio === BIO)).toHaveLength(30);
    expect(change).toHaveBeenCalledTimes(30);
    expect(await withRawItems(folder, (items) => items.count({ prefix: "k" }))).toBe(0);
    expect((await readdir(folder)).filter((name) => !files.includes(name) && /rehearsal/.test(name))).toEqual(
      [],
    );
  });

  test("a function may read other data, but no write of it takes effect", async () => {
    const db = await openIn(await newFolder());
    await filled(db, 1);
    const [log, items] = [await db.collection("log", { independent: true }), await db.dataset("main")];
    await log.put("rate", { cents: 7 });
    const writes = [
      () => log.add({}),
      () => log.rebuild(),
      () => items.put("a", "1"),
      () => db.transaction(async (tx) => await tx.in(log).add({})),
      async () => void log.delete("rate"),
      () => log.delete("rate").catch(() => {}),
      () => new Promise((resolve) => setTimeout(() => resolve(log.add({})))),
    ];

    for (const write of writes)
      for (const dryRun of [true, false])
        await expect(
          db.collection("things", { migrations: only(async () => (await write(), {})), dryRun } as never),
        ).rejects.toMatchObject(REFUSED);
    const things = await db.collection("things", {
      migrations: only(async () => ({ ...(await (await db.collection("log")).get("rate")) })),
    });

    expect([await things.get("0000"), await log.count(), await items.count()]).toEqual([{ cents: 7 }, 1, 0]);
  });
});

test("a function adds no job, stores no object, takes no ids, and creates nothing, but may count jobs", async () => {
  const db = await openHere(":memory:");
  await filled(db, 1);
  const [mail, files] = [await db.queue("mail", { independent: true }), await db.objects("files")];
  const other = await openHere(":memory:");
  const run = (write: () => Promise<unknown>) =>
    db.collection("things", { migrations: only(async () => (await write(), {})) });

  for (const write of [
    () => mail.add({}),
    () => files.put("a", "text"),
    () => db.allocateIds(1),
    () => db.snapshot("one"),
    () => other.put("a", 1),
  ])
    await expect(run(write)).rejects.toMatchObject(REFUSED);
  for (const call of ["collection", "dataset", "queue", "objects"] as const)
    await expect(run(() => (db[call] as (name: string) => Promise<unknown>)("new"))).rejects.toMatchObject({
      cause: { code: expect.stringMatching(/_UNKNOWN$/) },
    });
  await run(() => Promise.all([mail.counts(), db.usage()]));

  expect([await mail.list("waiting", { limit: 1 }), await files.stat("a")]).toEqual([
    { jobs: [] },
    undefined,
  ]);
});

test("the rest of the program writes while a function waits, and so does a timer that outlives it", async () => {
  const db = await openHere(":memory:");
  await filled(db, 1);
  const [waiting, written, late] = [0, 1, 2].map(() => Promise.withResolvers<void>());
  const change = async () => {
    void late?.promise.then(() => db.put("late", 1));
    waiting?.resolve();
    await written?.promise;
    return {};
  };

  const opening = db.collection("things", { migrations: only(change) });
  await waiting?.promise;
  await db.put("beside", 1).then(written?.resolve);
  await opening.then(() => late?.resolve());

  await expect.poll(() => db.getMany(["beside", "late"])).toEqual([1, 1]);
});

test("only a record that has changed since the rehearsal meets the function again", async () => {
  const db = await openHere(await newFolder());
  const things = await filled(db, 30, { bio: BIO });
  const change = vi.fn(async (thing: Value, key: string) => {
    if (key === "0029")
      await beside(() =>
        things.batch([{ key: "0003" }, ...["0004", "0010+", "z"].map((own) => ({ key: own, value: {} }))]),
      );
    return { hasBio: "bio" in thing, bio: BIO };
  });

  await db.collection("things", { migrations: only(change) });

  expect(change.mock.calls.slice(30).map(([, key]) => key)).toEqual(["0004", "0010+", "z"]);
  expect(await all(things.keys({ where: { hasBio: false } }))).toEqual(["0004", "0010+", "z"]);
  expect(await things.count({ where: { hasBio: true } })).toBe(28);
});

test("two requests that open a collection at once do not give its function each record twice", async () => {
  const db = await openHere(":memory:");
  const things = await filled(db, 12);
  const options = { migrations: only(clearingRepeats()) };

  await Promise.all([db.collection("things", options), db.collections({ things: options })]);

  expect(await all(things.keys({ where: { email: null } }))).toEqual(["0009"]);
  expect(options.migrations[0]?.change).toHaveBeenCalledTimes(12);
});

test(
  "a function that waits for another opening of its collection does not hang in silence",
  { tags: "long" },
  async () => {
    const db = await openHere(":memory:");
    await filled(db, 1);
    const [warned, running, stop] = [
      Promise.withResolvers<Error>(),
      Promise.withResolvers(),
      new AbortController(),
    ];
    const onWarning = (warning: Error): void => {
      if (Reflect.get(warning, "code") === "collection.waits") warned.resolve(warning);
    };
    process.on("warning", onWarning);
    onTestFinished(() => void process.off("warning", onWarning));
    const other = running.promise.then(() => db.collection("things", { signal: stop.signal }));

    const releasing = db.collection("things", {
      migrations: only(async (thing) => {
        running.resolve(undefined);
        await Promise.allSettled([other]);
        return thing;
      }),
    });

    expect((await warned.promise).message).toMatch(/"things" has waited.*anyShape/);
    stop.abort();
    await expect(other).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
    expect(await (await releasing).count()).toBe(1);
  },
);

test("a duplicate among the results of a function with state is found without a second run", async () => {
  const db = await openHere(":memory:");
  await filled(db, 5);
  let count = 0;

  const trying = db.collection("things", {
    migrations: only(() => ({ number: Math.min((count += 1), 4) })),
    indexes: { number: { fields: ["number"], unique: true } },
    dryRun: true,
  });

  await expect(trying).rejects.toMatchObject({ problems: [{ key: "0004", otherKey: "0003" }] });
  expect(count).toBe(5);
});

test("a process that is evicted during its rehearsal calls no function again", async () => {
  const { db, evict } = await evictable();
  const things = await filled(db, 30, { bio: BIO });
  const clear = clearingRepeats();

  await db.collection("things", {
    migrations: only(async (thing, key) => (key === "0025" && (await beside(evict)), clear(thing))),
  });

  expect([await things.count({ where: { email: null } }), clear.mock.calls.length]).toEqual([1, 30]);
});

test("a dry run without a migration finds the records that the validator would refuse", async () => {
  const db = await openHere(":memory:");
  const things = await filled(db, 3, { legacy: 1 });
  const options = { validator: z.object({ email: z.string(), role: z.string() }), dryRun: true } as const;
  await things.update("0001", (thing) => ({ ...thing, role: "guest" }));

  await expect(db.collection("things", options)).rejects.toMatchObject({
    problems: ["0000", "0002"].map((key) => ({ key, field: "role" })),
  });

  expect(await db.collection("things", { ...options, validator: z.object({ email: z.string() }) })).toEqual({
    migrations: [],
    indexes: [],
    recordsCount: 3,
    changedCount: 0,
  });
});
