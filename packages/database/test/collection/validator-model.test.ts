/* After any call under a validator, the stored record is what the program gave, or nothing has changed. `SEED=7` draws other schemas, and `SCHEMAS=1000` more of them. */
import { isDeepStrictEqual } from "node:util";
import type { RecordSchema } from "@holdfast/collection";
import { importMutants } from "@holdfast/mutants";
import { timeOptions } from "@holdfast/workplace/times";
import { describe, expect, onTestFinished, test } from "vitest";
import type { Collection, Database } from "../../src/index.ts";
import * as subject from "../order/subject.ts";
import { Choices } from "./model/choices.ts";
import { Schemas, type Value } from "./model/schemas.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const SCHEMAS = Number(process.env["SCHEMAS"] ?? 16);
const CALLS_COUNT = 12;
const RULES = [
  "validator-only-judges",
  "validator-refuses-changes",
  "validator-gets-copy",
  "validator-knows-fields",
  "validator-keeps-stored-fields",
];

interface Target {
  readonly db: Database;
  readonly records: Collection<Value>;
  readonly validator: RecordSchema;
  readonly plain: Collection<Value>;
}

const WRITES: readonly ((record: Value, target: Target) => Promise<unknown>)[] = [
  (record, { records }) => records.put("key", record),
  (value, { records }) => records.batch([{ key: "key" }, { key: "key", value }]),
  (record, { records }) => records.update("key", () => record),
  (record, { records }) => records.update("key", (old) => Object.assign(emptied(old), record)),
  async (record, { db, plain, validator }) => {
    // The migration is undone afterwards, so that the other handles need not list it.
    await plain.snapshot("before");
    try {
      await db.collection("records", { validator, migrations: [{ name: "only", change: () => record }] });
      const stored = await plain.get("key");
      await plain.rollback("before");
      await plain.put("key", stored);
    } finally {
      await plain.destroySnapshot("before");
    }
  },
  (record, { db, records }) => db.transaction((tx) => tx.in(records).put("key", record)),
];

function emptied(record: Value): Value {
  for (const name of Object.keys(record)) delete record[name];
  return record;
}

/** The record without its undefined fields, which are not stored. */
function defined(value: Value): Value {
  if (Array.isArray(value)) return value.map(defined);
  if (typeof value !== "object" || value instanceof Date) return value;
  const fields = Object.entries(value).filter(([, part]) => part !== undefined);
  return Object.fromEntries(fields.map(([name, part]) => [name, defined(part)]));
}

/** The record as a newer release would write it, with a further field in each object. */
function widened(value: Value): Value {
  if (Array.isArray(value)) return value.map(widened);
  if (typeof value !== "object" || value instanceof Date) return value;
  return {
    ...Object.fromEntries(Object.entries(value).map(([name, part]) => [name, widened(part)])),
    newer: 1,
  };
}

/** A validator that writes its result into its argument, as one of Ajv does. */
function inPlace({ "~standard": { validate } }: RecordSchema): RecordSchema {
  const mutating = async (value: Value) => {
    const result = await validate(value);
    return result.issues === undefined
      ? { value: Object.assign(emptied(value), structuredClone(result.value)) }
      : result;
  };
  return { "~standard": { version: 1, validate: mutating } };
}

/** Resolves with the numbers of stored and refused writes. */
async function play({ open }: typeof subject, library: "zod" | "valibot" | "arktype"): Promise<number[]> {
  const db = await open(":memory:", { volume: { ...timeOptions() } });
  onTestFinished(() => db.close());
  const plain = await db.collection<Value>("records", { anyShape: true });
  await plain.put("key", {});
  let [storedCount, refusedCount] = [0, 0];
  for (let seed = SEED; seed < SEED + SCHEMAS; seed += 1) {
    const choices = new Choices(seed);
    const drawn = new Schemas(choices, seed % 4 === 0 ? "all" : "settling").record();
    const schema: RecordSchema = library === "arktype" ? drawn.arktype() : drawn[library];
    const parse = async (input: Value): Promise<Value> => {
      const result = await schema["~standard"].validate(structuredClone(input));
      return result.issues === undefined ? defined(result.value) : undefined;
    };
    const validator = seed % 3 === 0 ? inPlace(schema) : schema;
    const records = await db.collection<Value>("records", { validator });
    for (let count = 0; count < CALLS_COUNT; count += 1) {
      const input = defined(drawn.input());
      const parsed = (await parse(input)) ?? input;
      const known = choices.one([input, parsed, parsed, parsed, { ...parsed, count: "many" }]);
      const [given, before] = choices.one([
        [known, await plain.get("key")],
        [widened(known), widened(known)],
        [widened(known), known],
      ]);
      await plain.put("key", before);
      // The library itself tells whether it would leave the fields that it knows as they are.
      const isExcused = given === known || "newer" in before;
      const isValid = isExcused && isDeepStrictEqual(await parse(known), known);

      const write = choices.one(WRITES)(structuredClone(given), {
        db,
        records,
        validator,
        plain,
      });
      const code = await write.then(
        () => undefined,
        (error: Value) => error.code ?? error,
      );

      expect([code, await plain.get("key")], `seed ${seed} differs from the model`).toStrictEqual(
        isValid ? [undefined, given] : ["ERR_HOLDFAST_RECORD_INVALID", before],
      );
      if (isValid) storedCount += 1;
      else refusedCount += 1;
    }
  }
  return [storedCount, refusedCount];
}

test.for(["zod", "valibot", "arktype"] as const)(
  "the stored record equals what the program gave, or nothing has changed: %s",
  async (library) => {
    expect(Math.min(...(await play(subject, library)))).toBeGreaterThan(SCHEMAS);
  },
);

describe("with a planted fault", { tags: "long" }, () => {
  let mutants: Promise<(rule: string) => typeof subject> | undefined;

  test.for(RULES)("the model catches the mutant %s", async (rule) => {
    mutants ??= importMutants<typeof subject>(new URL("../order/subject.ts", import.meta.url), RULES);

    await expect(play((await mutants)(rule), "zod")).rejects.toThrow("differs from the model");
  });
});
