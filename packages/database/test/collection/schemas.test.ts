/* Schemas and types. The compiler checks the lines with `@ts-expect-error` and `expectTypeOf`. */
import * as v from "valibot";
import { expect, expectTypeOf, test } from "vitest";
import * as z from "zod";
import { openHere } from "../stage.ts";
import { collectWarnings } from "./warnings.ts";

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

const indexes = { email: { fields: ["email"], unique: true } } as const;

test.each([
  ["Zod", ZOD],
  ["Valibot", VALIBOT],
  ["Zod, asynchronous", ZOD.refine(() => Promise.resolve(true))],
  ["Valibot, asynchronous", v.objectAsync(VALIBOT.entries)],
])(
  "the result of a schema is stored and indexed, and an invalid record fails with its field: %s",
  async (_, schema) => {
    const db = await openHere(":memory:");
    const users = await db.collection("users", { schema, indexes });
    const wrong = { email: "b", home: { city: 7 as never } };
    const refusal = {
      reason: { code: "ERR_HOLDFAST_RECORD_INVALID", facts: { field: "home.city" }, issues: [{}] },
    };

    const [, ...refused] = await Promise.allSettled([
      users.put("ada", { email: "ADA" }),
      users.put("ada", wrong),
      users.update("ada", () => wrong),
      users.batch([{ key: "ada" }, { key: "bob", value: wrong }]),
      db.transaction((tx) => void tx.in(users).put("bob", wrong)),
    ]);

    expect(refused).toMatchObject([refusal, refusal, refusal, refusal]);
    await expect(users.migrate("wrong", () => wrong)).rejects.toMatchObject(refusal.reason);
    expect(await users.by("email").page({ limit: 5 })).toEqual({
      items: [{ key: "ada", value: { email: "ada", points: 0 } }],
    });
  },
);

test("an update by an older program does not erase the fields that its schema lacks", async () => {
  const db = await openHere(":memory:");
  const [older, newer] = [await db.collection("users", { schema: ZOD }), await db.collection("users")];
  const ada = { email: "a", points: 1, level: 2, home: { city: "Oslo", zip: "0150" } };
  await newer.put("ada", ada);

  await older.update("ada", (user) => Object.assign(user, { points: 7, level: "unchecked", isAdmin: true }));

  expect(await newer.get("ada")).toEqual({ ...ada, points: 7 });
});

test("a migration whose new field the schema drops stores it and warns, instead of using up its name in vain", async () => {
  const [db, warnings] = [await openHere(":memory:"), collectWarnings()];
  const [older, newer] = [await db.collection("users", { schema: ZOD }), await db.collection("users")];
  await older.put("ada", { email: "a" });

  await older.migrate("level", (user) => Object.assign(user, { level: 1 }));

  expect(warnings).toEqual([expect.stringContaining('adds the field "level"')]);
  expect(await newer.get("ada")).toMatchObject({ level: 1 });
});

test("the types of records, indexes and queries follow from a schema", async () => {
  const db = await openHere(":memory:");
  const users = await db.collection("users", {
    schema: ZOD,
    indexes: { email: { fields: ["email"] }, rank: { fields: ["home.city", "points"] } },
  });
  const others = await db.collection("others", { schema: VALIBOT, indexes });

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
    db.collection("a", { schema: ZOD, indexes: { city: { fields: ["home.ctiy"] } } }),
    // @ts-expect-error -- a field that cannot be indexed
    db.collection("a", { schema: ZOD, indexes: { tags: { fields: ["tags"] } } }),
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
  const people = await db.collection<Person, typeof indexes>("people", { indexes });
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
