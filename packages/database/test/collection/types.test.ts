/* The compiler checks most of this file. */
import { expect, expectTypeOf, test } from "vitest";
import * as z from "zod";
import type { RecordReader, RecordWriter } from "@holdfast/collection";
import { type Collection, isHoldfastError } from "../../src/index.ts";
import { openHere } from "../stage.ts";

interface User {
  email: string;
  team: string;
  points: number;
}

const ADA: User = { email: "ada@example.org", team: "red", points: 9 };
const indexes = { email: { fields: ["email"], unique: true }, rank: { fields: ["team", "points"] } } as const;

const emailOf = async (users: RecordReader<User>) => (await users.get("ada"))?.email;
const enter = (users: RecordWriter<User>) => users.put("ada", ADA);
const count = (users: Collection<User>) => users.by("rank").count({ prefix: ["red"] });

test("a collection with indexes fits a helper that takes a plain one, as do its transactions and snapshots", async () => {
  const db = await openHere(":memory:");
  const users = await db.collection<User, typeof indexes>("users", { indexes });

  await db.transaction((tx) => enter(tx.in(users)));
  await users.snapshot("monday");

  expect([await count(users), await emailOf(users.at("monday"))]).toEqual([1, ADA.email]);
  expectTypeOf(users).not.toExtend<Collection<{ name: string }>>();
  // @ts-expect-error -- There is no such index.
  users.by("emial");
  // @ts-expect-error -- A snapshot has the same indexes.
  users.at("monday").by("emial");
  // @ts-expect-error -- So has a transaction.
  await db.transaction((tx) => void tx.in(users).by("emial"));
});

test("a collection with a schema fits that helper if the schema takes its own results", async () => {
  const db = await openHere(":memory:");
  const schema = z.object({ email: z.string(), team: z.string(), points: z.int().default(0) });
  const users = await db.collection("users", { schema, indexes });
  const parsing = await db.collection("users", {
    schema: schema.extend({ points: z.string().transform(Number) }),
    indexes,
  });

  await db.transaction((tx) => enter(tx.in(users)));

  expect([await count(users), await emailOf(parsing)]).toEqual([1, ADA.email]);
  expectTypeOf(parsing).not.toExtend<Collection<User>>();
});

test("a range may stand in a variable, and the values of a literal are still checked", async () => {
  const db = await openHere(":memory:");
  const users = await db.collection<User, typeof indexes>("users", { indexes });
  await enter(users);
  const red = { prefix: ["red"] };
  const between = { from: ["red", 1], to: ["red", 10] };
  type Range = Parameters<ReturnType<typeof users.by<"rank">>["count"]>[0];

  expect([await users.by("rank").count(red), await users.by("rank").count(between)]).toEqual([1, 1]);
  expectTypeOf<{ prefix: [number, string] }>().not.toExtend<Range>();
  expectTypeOf<{ prefix: Date[] }>().not.toExtend<Range>();
  // @ts-expect-error -- The index has two fields.
  await expect(users.by("rank").count({ prefix: ["red", 9, 9] })).rejects.toThrow(RangeError);
});

test("the code of an error narrows it to its issues and facts", async () => {
  const db = await openHere(":memory:");
  const users = await db.collection("users", { schema: z.object({ email: z.email() }) });

  const error: unknown = await users.put("ada", { email: "ada" }).catch((thrown: unknown) => thrown);

  if (!isHoldfastError(error)) throw error;
  expect(error.facts["anything"]).toBeUndefined();
  expectTypeOf(error).not.toHaveProperty("issues");
  if (error.code !== "ERR_HOLDFAST_RECORD_INVALID") throw error;
  expectTypeOf(error.facts.field).toEqualTypeOf<string>();
  expect([error.facts.field, error.issues.length]).toEqual(["email", 1]);
});
