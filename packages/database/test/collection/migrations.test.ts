/* The option `migrations`. */
import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import * as z from "zod";
import { openHere } from "../stage.ts";
import type { Value } from "./model/schemas.ts";
import { collectWarnings } from "./warnings.ts";

/** Each leaves its name in the record. */
const step = (name: string) => ({ name, change: ({ steps }: Value) => ({ steps: `${steps}${name}` }) });

async function withRecord(location: string = ":memory:") {
  const db = await openHere(location);
  const plain = await db.collection<Value>("things");
  await plain.put("key", { steps: "" });
  return { db, plain, stepsOf: async () => (await plain.get("key")).steps };
}

test("the unfinished migrations run in their order, and share their names with migrate", async () => {
  const { db, plain, stepsOf } = await withRecord();
  await plain.migrate("a", step("a").change);
  const names: string[] = [];

  await db.collection("things", {
    migrations: ["a", "c", "b"].map(step),
    onProgress: (progress) => names.push(...progress.names),
  });

  expect([await plain.migrate("b", step("b").change), await stepsOf(), names]).toEqual([
    1,
    "acb",
    ["c", "b"],
  ]);
});

test("only the last migration that runs must pass the validator, and a corrected one resumes", async () => {
  const { db, stepsOf } = await withRecord();
  const validator = z.object({ steps: z.literal("ab") });
  const misspelt = { name: "b", change: (record: Value) => ({ steps: record.stpes }) };

  await expect(
    db.collection("things", { validator, migrations: [step("a"), misspelt] }),
  ).rejects.toMatchObject({
    code: "ERR_HOLDFAST_RECORD_INVALID",
    message: expect.stringContaining('the migration "b"'),
    facts: { key: "key", field: "steps" },
  });
  expect(await stepsOf()).toBe("a");
  await db.collection("things", { validator, migrations: ["a", "b"].map(step) });

  // A merge of two branches has put a new one before a finished one.
  const warnings = collectWarnings();
  await expect(db.collection("things", { validator, migrations: ["a", "x", "b"].map(step) })).rejects.toThrow(
    "invalid",
  );
  expect([await stepsOf(), warnings]).toEqual(["ab", [expect.stringMatching(/"x".*runs after "b"/)]]);
});

test("a stored index that refuses a migration's result names that migration", async () => {
  const { db } = await withRecord();
  await db.collection("things", { indexes: { old: { fields: ["steps"] } } });

  await expect(
    db.collection("things", { migrations: [{ name: "nest", change: () => ({ steps: {} }) }] }),
  ).rejects.toThrow(/the record "key".*the index "old".*the migration "nest"/);
});

test("a new unique index is built on the migrated field, and a stored index follows", async () => {
  const { db, plain } = await withRecord();
  await plain.put("twin", { steps: "" });
  const old = await db.collection<Value>("things", { indexes: { old: { fields: ["steps"] } } });

  const things = await db.collection<Value>("things", {
    migrations: [{ name: "keys", change: (_, key) => ({ steps: key }) }],
    indexes: { steps: { fields: ["steps"], unique: true } },
  });

  expect([(await things.by("steps").get("twin"))?.key, (await old.by("old").get("twin"))?.key]).toEqual([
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

test("a signal ends the list, and the next call resumes", async () => {
  const { db, stepsOf } = await withRecord();
  const [controller, migrations] = [new AbortController(), ["a", "b"].map(step)];

  await expect(
    db.collection("things", { migrations, signal: controller.signal, onProgress: () => controller.abort() }),
  ).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  expect(await stepsOf()).toBe("a");
  await db.collection("things", { migrations });

  expect(await stepsOf()).toBe("ab");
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
  [[step("a b")], "migrations[0].name"],
  [[step("a"), step("a")], 'migrations[1] repeats the name "a"'],
  [Array.from({ length: 4097 }, (_, at) => step(`${at}`)), "migrations.length"],
])("a wrong list is refused before anything runs (%#)", async (migrations, message) => {
  const { db, stepsOf } = await withRecord();

  await expect(db.collection("things", { migrations: migrations as never })).rejects.toThrow(message);

  expect(await stepsOf()).toBe("");
});

test("a migration that throws names its record, and keeps its error", async () => {
  const things = await (await withRecord()).db.collection("things");
  const error = new SyntaxError("no name");
  const message = 'no name (the migration "trim" failed at the record "key" of "things")';

  for (let count = 0; count < 2; count += 1)
    await expect(things.migrate("trim", () => Promise.reject(error))).rejects.toBe(error);

  expect(error).toMatchObject({ message, stack: expect.stringContaining(message) });
  await expect(things.migrate("trim", () => ({ trim: () => 1 }))).rejects.toThrow(
    /function.*the record "key"/,
  );
});
