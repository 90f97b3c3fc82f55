/* The compiler checks most of this file. */
import * as v from "valibot";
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

test("a collection with a validator fits that helper", async () => {
  const db = await openHere(":memory:");
  const validator = z.object({ email: z.string(), team: z.string(), points: z.int().default(0) });
  const users = await db.collection("users", { validator, indexes });

  await db.transaction((tx) => enter(tx.in(users)));

  expect(await count(users)).toBe(1);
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
  const users = await db.collection("users", { validator: z.object({ email: z.email() }) });

  const error: unknown = await users.put("ada", { email: "ada" }).catch((thrown: unknown) => thrown);

  if (!isHoldfastError(error)) throw error;
  expect(error.facts["anything"]).toBeUndefined();
  expectTypeOf(error).not.toHaveProperty("issues");
  if (error.code !== "ERR_HOLDFAST_RECORD_INVALID") throw error;
  expectTypeOf(error.facts.field).toEqualTypeOf<string>();
  expect([error.facts.field, error.issues.length]).toEqual(["email", 1]);
});

const ZOD = z.object({
  email: z.string().toLowerCase(),
  points: z.number().default(0),
  home: z.object({ city: z.string() }).optional(),
  tags: z.array(z.string()).optional(),
});

const VALIBOT = v.object({
  email: v.pipe(v.string(), v.toLowerCase()),
  points: v.optional(v.number(), 0),
  home: v.optional(v.object({ city: v.string() })),
});

const BY_EMAIL = { email: indexes.email };

test("the types of records, indexes and queries follow from a validator", async () => {
  const db = await openHere(":memory:");
  const users = await db.collection("users", {
    validator: ZOD,
    indexes: { email: { fields: ["email"] }, rank: { fields: ["home.city", "points"] } },
  });
  const others = await db.collection("others", { validator: VALIBOT, indexes: BY_EMAIL });

  expectTypeOf(await users.get("ada")).toEqualTypeOf<z.output<typeof ZOD> | undefined>();
  expectTypeOf((await others.by("email").get("a"))?.value).toEqualTypeOf<
    v.InferOutput<typeof VALIBOT> | undefined
  >();
  expect(
    await db.transaction((tx) =>
      tx
        .in(users)
        .by("rank")
        .count({ prefix: ["Oslo"], from: 1 }),
    ),
  ).toBe(0);
  expectTypeOf(() => [
    // @ts-expect-error -- a misspelt index
    users.by("emial"),
    // @ts-expect-error -- a misspelt field
    db.collection("a", { validator: ZOD, indexes: { city: { fields: ["home.ctiy"] } } }),
    // @ts-expect-error -- a field that cannot be indexed
    db.collection("a", { validator: ZOD, indexes: { tags: { fields: ["tags"] } } }),
    // @ts-expect-error -- a value of another type
    users.by("email").get(7),
    // @ts-expect-error -- too few values
    users.by("rank").get("Oslo"),
    // @ts-expect-error -- the second field in the first place
    users.by("rank").count({ prefix: [7] }),
    // @ts-expect-error -- a record without its address
    users.put("ada", { points: 1 }),
    // @ts-expect-error -- a misspelt index in a transaction
    db.transaction((tx) => tx.in(others).by("rank")),
  ]).toBeFunction();
});

test("the types follow from type arguments too", async () => {
  interface Person {
    email: string;
    parent?: Person;
  }
  const db = await openHere(":memory:");
  const people = await db.collection<Person, typeof BY_EMAIL>("people", { indexes: BY_EMAIL });
  const loose = await db.collection<Person>("people", { indexes: { parent: { fields: ["parent.email"] } } });

  expect(await loose.by("parent").get("a")).toBeUndefined();
  expectTypeOf((await people.by("email").get("a"))?.value).toEqualTypeOf<Person | undefined>();
  expectTypeOf(() => [
    // @ts-expect-error -- a misspelt index
    people.by("emial"),
    // @ts-expect-error -- a misspelt field
    db.collection<Person>("a", { indexes: { email: { fields: ["emial"] } } }),
  ]).toBeFunction();
});

test("a field of Temporal is a path of an index, and its bounds have its type", async () => {
  const db = await openHere(":memory:");
  const byDay = { day: { fields: ["day"] } } as const;
  const trips = await db.collection<{ day: Temporal.PlainDate; lasts: Temporal.Duration }, typeof byDay>(
    "trips",
    { indexes: byDay },
  );
  const day = Temporal.PlainDate.from("2027-04-02");
  await trips.put("a", { day, lasts: Temporal.Duration.from("P1D") });

  expect(await trips.by("day").count({ from: day })).toBe(1);
  // @ts-expect-error -- The field has no text.
  await expect(trips.by("day").count({ from: "2027-04-02" })).rejects.toThrow(TypeError);
});
