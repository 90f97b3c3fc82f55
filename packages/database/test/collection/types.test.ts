/* The compiler checks most of this file. */
import * as v from "valibot";
import { expect, expectTypeOf, test } from "vitest";
import * as z from "zod";
import { is, type RecordReader, type RecordWriter, type Where } from "@holdfast/collection";
import type { Collection } from "../../src/index.ts";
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

const INVOICE = z.object({
  tenant: z.string(),
  status: z.enum(["open", "late", "paid"]),
  at: z.date().optional(),
  cents: z.int(),
  micros: z.bigint().optional(),
  payer: z.object({ city: z.string() }).optional(),
  tags: z.array(z.string()).optional(),
  lines: z.array(z.object({ sku: z.string() })).optional(),
});

type Invoice = z.output<typeof INVOICE>;

const AT = new Date("2026-03-02");
const MONTH = { path: "at", per: "month", timeZone: "UTC" } as const;

async function openInvoices() {
  const db = await openHere(":memory:");
  const invoices = await db.collection("invoices", {
    validator: INVOICE,
    indexes: { issued: { fields: ["tenant", "at"], include: ["cents", "payer.city"] } },
  });
  const [payer, tags, lines] = [{ city: "Oslo" }, ["new"], [{ sku: "tea" }]];
  await invoices.put("a", { tenant: "acme", status: "open", at: AT, cents: 900, payer, tags, lines });
  return { db, invoices };
}

test("each condition compiles for the fields that it fits", async () => {
  const { invoices } = await openInvoices();
  const conditions: Where<Invoice>[] = [
    { tenant: "acme", status: "open", at: AT, micros: null, "payer.city": "Oslo" },
    { status: is.oneOf(["open", "late"]), micros: is.oneOf([1n, null]) },
    { at: is.within({ from: AT, before: undefined }), cents: is.within({ after: 1, to: 900 }) },
    { tenant: is.startingWith("ac"), status: is.startingWith("o") },
    { tags: is.containing("new"), "lines.sku": is.containing("tea") },
    { status: is.not("paid"), at: is.not(null), cents: is.not(is.oneOf([1, 2])) },
    { tenant: is.not(is.startingWith("x")), tags: is.not(is.containing("old")) },
  ];

  for (const where of conditions) expect(await invoices.count({ where })).toBe(1);
});

test("a query with a misspelt path or a value of another type does not compile", async () => {
  const { db, invoices } = await openInvoices();
  const typed = await db.collection<Invoice>("invoices");

  expectTypeOf((await typed.page({ orderBy: ["payer.city"], limit: 1 })).items[0]?.value).toEqualTypeOf<
    Invoice | undefined
  >();
  expectTypeOf(() => [
    // @ts-expect-error -- a misspelt path
    invoices.count({ where: { tenant: "acme", stauts: "open" } }),
    // @ts-expect-error -- the same with a type argument
    typed.scan({ where: { "payer.ctiy": "Oslo" } }),
    // @ts-expect-error -- the same in a deletion
    invoices.deleteRange({ where: { tenatn: "acme" } }),
    // @ts-expect-error -- the same in a snapshot
    invoices.at("monday").keys({ where: { tenatn: "acme" } }),
    // @ts-expect-error -- the same in a transaction
    db.transaction((tx) => tx.in(invoices).count({ where: { tenatn: "acme" } })),
    // @ts-expect-error -- text for a number
    invoices.count({ where: { cents: "900" } }),
    // @ts-expect-error -- no value of the field
    invoices.count({ where: { status: "opne" } }),
    // @ts-expect-error -- the same in a list
    invoices.count({ where: { status: is.oneOf(["open", "ltae"]) } }),
    // @ts-expect-error -- the same in a negation
    invoices.count({ where: { status: is.not("piad") } }),
    // @ts-expect-error -- text for a date
    invoices.count({ where: { at: is.within({ from: "2026-03" }) } }),
    // @ts-expect-error -- the beginning of a number
    invoices.count({ where: { cents: is.startingWith("9") } }),
    // @ts-expect-error -- an element of a text
    invoices.count({ where: { tenant: is.containing("a") } }),
    // @ts-expect-error -- an element of another type
    invoices.count({ where: { tags: is.containing(7) } }),
    // @ts-expect-error -- an array equals no value
    invoices.count({ where: { tags: "new" } }),
    // @ts-expect-error -- an object is no operator
    invoices.count({ where: { cents: { from: 1 } } }),
    // @ts-expect-error -- a misspelt order
    invoices.page({ orderBy: ["cetns"], limit: 1 }),
    // @ts-expect-error -- the same with a direction
    typed.scan({ orderBy: [{ path: "cetns", descending: true }] }),
    // @ts-expect-error -- an array has no order
    invoices.scan({ orderBy: ["tags"] }),
    // @ts-expect-error -- a misspelt group
    invoices.totals({ by: ["stauts"] }),
    // @ts-expect-error -- the month of a number
    invoices.totals({ by: [{ ...MONTH, path: "cents" }] }),
    // @ts-expect-error -- a period without its zone
    invoices.totals({ by: [{ path: "at", per: "month" }] }),
    // @ts-expect-error -- a misspelt sum
    invoices.totals({ sum: ["cetns"] }),
    // @ts-expect-error -- a sum of texts
    typed.totals({ sum: ["cents", "tenant"] }),
    // @ts-expect-error -- a misspelt minimum
    invoices.totals({ min: ["cetns"] }),
    // @ts-expect-error -- a misspelt included field
    db.collection("a", { validator: INVOICE, indexes: { a: { fields: ["at"], include: ["cetns"] } } }),
    // @ts-expect-error -- an array cannot be included
    db.collection<Invoice>("a", { indexes: { a: { fields: ["at"], include: ["tags"] } } }),
  ]).toBeFunction();
});

test("the rows of totals have the types of their fields", async () => {
  const { db, invoices } = await openInvoices();
  const untyped = await db.collection("invoices");

  const [row] = await invoices.totals({
    by: [MONTH, "status"],
    sum: ["cents", "micros"],
    min: ["at"],
    max: ["payer.city"],
  });
  const [loose] = await untyped.totals({
    where: { tags: is.containing("new") },
    by: [MONTH],
    sum: ["cents"],
  });

  expectTypeOf(row?.group).toEqualTypeOf<readonly [string | null, Invoice["status"] | null] | undefined>();
  expectTypeOf(row?.sum).toEqualTypeOf<{ readonly cents: number; readonly micros: bigint | 0 } | undefined>();
  expectTypeOf(row?.min).toEqualTypeOf<{ readonly at: Date | null } | undefined>();
  expectTypeOf(row?.max).toEqualTypeOf<{ readonly "payer.city": string | null } | undefined>();
  const users = await db.collection<User>("users");
  expectTypeOf((await users.totals({ sum: ["points"] }))[0]?.sum.points).toEqualTypeOf<number | undefined>();
  expectTypeOf(loose?.sum).toEqualTypeOf<{ readonly cents: number } | undefined>();
  expect([row, loose]).toEqual([
    {
      group: ["2026-03", "open"],
      count: 1,
      sum: { cents: 900, micros: 0 },
      min: { at: AT },
      max: { "payer.city": "Oslo" },
    },
    { group: ["2026-03"], count: 1, sum: { cents: 900 } },
  ]);
});
