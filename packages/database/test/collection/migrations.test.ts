/* The option `migrations`. */
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import * as z from "zod";
import { all, openHere } from "../stage.ts";
import type { Value } from "./model/schemas.ts";

/** Each leaves its name in the record. */
const step = (name: string) => ({ name, change: ({ steps }: Value) => ({ steps: `${steps}${name}` }) });

async function withRecord(location: string = ":memory:") {
  const db = await openHere(location);
  const plain = await db.collection<Value>("things", { anyShape: true });
  await plain.put("key", { steps: "" });
  return { db, plain, stepsOf: async () => (await plain.get("key")).steps };
}

test("the unfinished migrations run in their order, in one pass", async () => {
  const { db, stepsOf } = await withRecord();
  await db.collection("things", { migrations: [step("a")] });
  const names: (readonly string[])[] = [];

  await db.collection("things", {
    migrations: ["a", "c", "b"].map(step),
    onProgress: (progress) => names.push(progress.names),
  });

  expect([await stepsOf(), names]).toEqual(["acb", [["c", "b"]]]);
});

test("only the result of all migrations must pass the validator, and a corrected list starts from untouched records", async () => {
  const { db, stepsOf } = await withRecord();
  const validator = z.object({ steps: z.literal("ab") });
  const misspelt = { name: "b", change: (record: Value) => ({ steps: record.stpes }) };

  await expect(
    db.collection("things", { validator, migrations: [step("a"), misspelt] }),
  ).rejects.toMatchObject({ code: "ERR_HOLDFAST_RECORD_INVALID", facts: { key: "key", field: "steps" } });
  expect(await stepsOf()).toBe("");

  await db.collection("things", { validator, migrations: ["a", "b"].map(step) });
  expect(await stepsOf()).toBe("ab");
});

test("a function gets what it would have read if the result before it had been stored", async () => {
  const { db, plain } = await withRecord();
  const shared: string[] = [];

  await db.collection("things", {
    migrations: [
      {
        name: "a",
        change: () => ({ phone: undefined, url: new URL("http://a/"), tags: shared, set: new Set([1]) }),
      },
      {
        name: "b",
        change: (thing) => ({ phone: "", ...thing, count: thing["tags"].push(typeof thing["url"]) }),
      },
    ],
  });

  expect(await plain.get("key")).toEqual({
    phone: "",
    url: "http://a/",
    tags: ["string"],
    set: new Set([1]),
    count: 1,
  });
});

test("a pass writes only the records that change, also those that a function changes in place", async () => {
  const { db, plain } = await withRecord();
  await plain.batch(["a", "b", "c"].map((key) => ({ key, value: { at: new Date(0) } })));
  await db.collection("things", { indexes: { at: { fields: ["at"] } } });
  await using watcher = plain.watch();
  await watcher.ready;

  await db.collection("things", {
    migrations: [{ name: "a", change: (thing, key) => (key === "b" && thing["at"].setTime(5), thing) }],
  });
  await plain.delete("key");

  expect([(await watcher.next()).value?.key, (await watcher.next()).value?.key]).toEqual(["b", "key"]);
  expect((await plain.by("at").get(new Date(5)))?.key).toBe("b");
  expect(await plain.check()).toMatchObject({ problemsCount: 0 });
});

test("a stored index that refuses a migration's result stops the release before it begins", async () => {
  const { db, stepsOf } = await withRecord();
  await db.collection("things", { indexes: { old: { fields: ["steps"] } } });

  await expect(
    db.collection("things", { migrations: [{ name: "nest", change: () => ({ steps: {} }) }] }),
  ).rejects.toThrow(/the record "key".*the index "old".*nothing was written/);

  expect(await stepsOf()).toBe("");
});

test("a new unique index is built on the migrated field, and a stored index follows", async () => {
  const { db, plain } = await withRecord();
  await plain.put("twin", { steps: "" });
  await db.collection<Value>("things", { indexes: { old: { fields: ["steps"] } } });

  const things = await db.collection<Value>("things", {
    migrations: [{ name: "keys", change: (_, key) => ({ steps: key }) }],
    indexes: { steps: { fields: ["steps"], unique: true } },
  });

  expect([(await things.by("steps").get("twin"))?.key, (await plain.by("old").get("twin"))?.key]).toEqual([
    "twin",
    "twin",
  ]);
});

test("a call whose index differs from the stored one migrates nothing", async () => {
  const { db, stepsOf } = await withRecord();
  await db.collection("things", { indexes: { one: { fields: ["steps"] } } });

  await expect(
    db.collection("things", { migrations: [step("a")], indexes: { one: { fields: ["other"] } } }),
  ).rejects.toMatchObject({
    code: "ERR_HOLDFAST_INDEX_DIFFERS",
  });

  expect(await stepsOf()).toBe("");
});

test("records that are put after the first start pass no migration", async () => {
  const [db, migrations] = [await openHere(":memory:"), [step("a")]];
  await (await db.collection("things", { migrations })).put("key", { steps: "new" });

  expect(await (await db.collection("things", { migrations })).get("key")).toEqual({ steps: "new" });
});

test("a rollback runs the list of its own handle again", async () => {
  const { db, plain, stepsOf } = await withRecord();
  await plain.snapshot("before");
  const things = await db.collection("things", { migrations: [step("a")] });

  await things.rollback("before");
  expect(await stepsOf()).toBe("a");
  await plain.rollback("before");
  expect(await stepsOf()).toBe("");
});

test("a signal ends the pass, and a longer list resumes each migration where it was", async () => {
  const { db, plain } = await withRecord();
  // The store sorts these keys by code point, and JavaScript does not.
  const keys = Array.from({ length: 100 }, (_, at) => `${at < 20 ? "\uff00" : "\u{1f600}"}${at}`);
  await plain.batch(keys.map((key) => ({ key, value: { steps: "" } })));
  const shapes = async () => [...new Set((await all(plain.scan())).map(({ value }) => value.steps))];
  const interrupt = async (names: string[], stepsCount: number) => {
    const [controller, counts] = [new AbortController(), [] as number[]];
    const onProgress = () => counts.push(0) === stepsCount && controller.abort();
    await expect(
      db.collection("things", { migrations: names.map(step), signal: controller.signal, onProgress }),
    ).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  };

  await interrupt(["a"], 2);
  await interrupt(["a", "b"], 1);
  expect([(await shapes()).at(0), (await shapes()).at(-1)]).toEqual(["ab", ""]);
  await db.collection("things", { migrations: ["a", "b", "c"].map(step) });

  expect(await shapes()).toEqual(["abc"]);
});

test("a handle that only reads refuses records that await a migration", async () => {
  const folder = await newFolder();
  const { db } = await withRecord(folder);
  const [reader, migrations] = [await openHere(folder, { readOnly: true }), [step("a")]];

  await expect(reader.collection("things", { migrations })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_MIGRATION_PENDING",
  });
  await db.collection("things", { migrations });

  expect(await (await reader.collection("things", { migrations })).get("key")).toEqual({ steps: "a" });
});

test("a transaction's function may open a collection that has migrations to run", async () => {
  const { db, stepsOf } = await withRecord();

  await db.transaction(async (tx) => {
    const things = await db.collection<Value>("things", { migrations: [step("a")] });
    await tx.in(things).update("key", step("b").change);
  });

  expect(await stepsOf()).toBe("ab");
});

test.each<[unknown, string]>([
  [{ a: step("a").change }, "an array of { name, change }"],
  [[step("a").change], "migrations[0] must be an object"],
  [[{ name: "a", up: step("a").change }], '"up"'],
  [[{ name: "a" }], "migrations[0].change"],
  [[{ ...step("a"), retired: true }], "either upcoming: true or retired: true"],
  [[{ name: "a", upcoming: true, retired: true }], "either upcoming: true or retired: true"],
  [[{ name: "a", upcoming: true }, step("b")], "migrations[1] follows an upcoming migration"],
  [[step("a b")], "migrations[0].name"],
  [[step("a"), step("a")], 'migrations[1] repeats the name "a"'],
  [Array.from({ length: 4097 }, (_, at) => step(`${at}`)), "migrations.length"],
])("a wrong list is refused before anything runs (%#)", async (migrations, message) => {
  const { db, stepsOf } = await withRecord();

  await expect(db.collection("things", { migrations: migrations as never })).rejects.toThrow(message);

  expect(await stepsOf()).toBe("");
});

test("a migration that throws names its record, and has that error as its cause", async () => {
  const { db } = await withRecord();
  const cause = Object.freeze(new SyntaxError("no name"));
  const trim = (change: () => object) => db.collection("things", { migrations: [{ name: "trim", change }] });

  await expect(trim(() => Promise.reject(cause))).rejects.toMatchObject({
    code: "ERR_HOLDFAST_MIGRATION_FAILED",
    message: expect.stringContaining('the migration "trim" fails at the record "key" of "things": no name'),
    facts: { migration: "trim", key: "key" },
    cause,
  });
  await expect(trim(() => ({ trim: () => 1 }))).rejects.toThrow(/the record "key".*function/);
});
