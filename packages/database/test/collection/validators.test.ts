/* The option `validator`. Its model has the common cases. */
import type { RecordSchema } from "@holdfast/collection";
import { type } from "arktype";
import * as v from "valibot";
import { expect, expectTypeOf, test, vi } from "vitest";
import * as z from "zod";
import { openHere } from "../stage.ts";
import type { Value } from "./model/schemas.ts";

const INVALID = "ERR_HOLDFAST_RECORD_INVALID";

async function judgedBy(validator: RecordSchema<Value>) {
  return await (await openHere(":memory:")).collection<Value>("things", { validator });
}

const slowly = (ms: number) => new Promise<boolean>((resolve) => void setTimeout(() => resolve(true), ms));

test.each<[string, RecordSchema<Value>, object, field: string]>([
  ["a default", z.object({ level: z.number().default(1) }), {}, "level"],
  ["a default of ArkType", type({ level: "number = 1" }), {}, "level"],
  ["a hash", z.object({ pw: z.string().transform((text) => `#${text}`) }), { pw: "a" }, "pw"],
  ["a time", z.object({}).transform(() => ({ at: new Date() })), { at: new Date(0) }, "at"],
  ["a fallback", v.object({ level: v.fallback(v.number(), 1) }), { level: "high" }, "level"],
  [
    "a fallback to nothing",
    z.object({ level: z.number().optional().catch(undefined) }),
    { level: "" },
    "level",
  ],
  ["null as a date", z.object({ at: z.coerce.date() }), { at: null }, "at"],
  ["a second shape", z.any().transform(({ mail }) => ({ email: mail })), { mail: "a" }, "email"],
  [
    "an element's field",
    z.object({ to: z.array(z.object({ a: z.string().trim() })) }),
    { to: [{ a: "" }, { a: " " }] },
    "to.1.a",
  ],
  [
    "fewer elements",
    z.object({ to: z.array(z.number()).transform((to) => to.slice(0, 1)) }),
    { to: [1, 2] },
    "to",
  ],
  ["a member of a set", z.object({ to: z.set(z.string().trim()) }), { to: new Set([" a"]) }, "to"],
  [
    "a value of a map",
    z.object({ to: z.map(z.string(), z.coerce.number()) }),
    { to: new Map([["a", "1"]]) },
    "to",
  ],
  [
    "bytes",
    z.object({ to: z.any().transform((bytes) => bytes.reverse()) }),
    { to: Uint8Array.of(1, 2) },
    "to",
  ],
  ["an inherited name", z.any().transform(() => ({ constructor: Object })), {}, "constructor"],
  ["the whole record", z.object({}).transform(() => "text"), {}, ""],
])(
  "a write is refused with its field if the validator would convert %s",
  async (_, validator, record, field) => {
    const things = await judgedBy(validator);

    await expect(things.put("key", record)).rejects.toMatchObject({
      code: INVALID,
      message: expect.stringContaining("convert it before the write"),
      facts: { key: "key", field },
      issues: [{}],
    });

    expect(await things.has("key")).toBe(false);
  },
);

class Point {
  x = 1;
}

test.each<[string, RecordSchema<Value>, object]>([
  [
    "every kind of value",
    z.object({
      at: z.coerce.date(),
      big: z.bigint(),
      none: z.nan(),
      bytes: z.instanceof(Uint8Array),
      like: z.any(),
    }),
    { at: new Date(0), big: 1n, none: Number.NaN, bytes: Buffer.from("a"), like: /a/g },
  ],
  [
    "a set whose checks end in another order",
    z.object({ to: z.set(z.number().refine(slowly)) }),
    { to: new Set([30, 1]) },
  ],
  [
    "such a set of objects",
    z.object({ to: z.set(z.object({ ms: z.number().refine(slowly) })) }),
    { to: new Set([{ ms: 30 }, { ms: 1 }]) },
  ],
  [
    "a tuple without its optional end",
    v.object({ to: v.tuple([v.number(), v.optional(v.number())]) }),
    { to: [1] },
  ],
  ["a result that is an instance", z.object({ at: z.any().transform(() => new Point()) }), { at: { x: 1 } }],
  ["a result with an undefined field", z.object({}).transform(() => ({ note: undefined })), {}],
])("a record is stored as it is given: %s", async (_, validator, record) => {
  const things = await judgedBy(validator);

  await things.put("key", record);

  expect(await things.get("key")).toStrictEqual(record);
});

test("a strict object refuses unknown fields", async () => {
  const things = await judgedBy(z.strictObject({}));

  await expect(things.put("key", { isAdmin: true })).rejects.toMatchObject({ code: INVALID });
});

test("each write runs the validator once, on the record as it was at the call", async () => {
  const validate = vi.fn<(value: unknown) => Promise<{ value: unknown }>>(async (value) => ({ value }));
  const things = await judgedBy({ "~standard": { version: 1, validate } });
  const record = { count: 1 };

  const put = things.put("key", record);
  record.count = 9;
  await put;
  await things.update("key", ({ count }) => ({ count: count + 1 }));
  await things.update("new", ({ count }) => ({ count: count + 1 }), { initial: { count: 2 } });

  expect(validate.mock.calls.flat()).toEqual([{ count: 1 }, { count: 2 }, { count: 3 }]);
});

test("a validator that calls a collection is refused, and does not wait for its own write", async () => {
  const db = await openHere(":memory:");
  const plain = await db.collection("things");
  const things = await db.collection("things", {
    validator: v.pipeAsync(
      v.any(),
      v.checkAsync(() => plain.has("key")),
    ),
  });

  await expect(things.put("key", {})).rejects.toThrow("is called in a validator");
});

test("the option schema is refused with the steps to a validator, and nothing is created", async () => {
  const db = await openHere(":memory:");

  const opening = db.collection("a", { schema: z.object({}) } as never);

  await expect(opening).rejects.toThrow(TypeError);
  await expect(opening).rejects.toThrow(
    /pass it as validator.*schema\.parse.*migration that sets the defaults/,
  );
  expect(await db.datasets()).toEqual(["main"]);
});

const ZOD = z.object({ email: z.string(), home: z.object({ city: z.string() }).optional() });
const VALIBOT = v.object({ email: v.string(), home: v.optional(v.object({ city: v.string() })) });

test.each([
  ["Zod", ZOD],
  ["Valibot", VALIBOT],
  ["Zod, asynchronous", ZOD.refine(() => Promise.resolve(true))],
  ["Valibot, asynchronous", v.objectAsync(VALIBOT.entries)],
])("an invalid record fails with its field, and the writes beside it succeed: %s", async (_, validator) => {
  const db = await openHere(":memory:");
  const users = await db.collection<Value>("users", { validator, indexes: { email: { fields: ["email"] } } });
  for (const [home, field] of [
    [{ city: 7 }, "home.city"],
    [{ city: "Oslo", isAdmin: true }, "home.isAdmin"],
  ] as const) {
    const wrong = { email: "b", home };
    const reason = { code: INVALID, facts: { field }, issues: [{}] };

    const outcomes = await Promise.allSettled([
      users.put("ada", { email: "ada" }),
      users.put("ada", wrong),
      users.insert("bob", wrong),
      users.add(wrong),
      users.update("ada", () => wrong),
      users.update("bob", (user) => user, { initial: wrong }),
      users.batch([{ key: "ada" }, { key: "bob", value: wrong }]),
      db.transaction((tx) => void tx.in(users).put("bob", wrong)),
      users.update("ada", ({ email }) => ({ email: `${email}@x` })),
    ]);

    const [done, refused] = [{ status: "fulfilled" }, Array.from({ length: 7 }, () => ({ reason }))];
    expect(outcomes).toMatchObject([done, ...refused, done]);
    const migrations = [{ name: "wrong", change: () => wrong }];
    await expect(db.collection(users.name, { validator, migrations })).rejects.toMatchObject(reason);
    expect(await users.by("email").page({ limit: 5 })).toEqual({
      items: [{ key: "ada", value: { email: "ada@x" } }],
    });
  }
});

test("writes take, and reads give, the output type of the validator", async () => {
  const db = await openHere(":memory:");
  const validator = z.object({ email: z.string(), points: z.number().default(0) });
  const users = await db.collection("users", {
    validator,
    migrations: [{ name: "mail", change: (user: { mail: string }) => ({ email: user.mail }) }],
    indexes: { email: { fields: ["email"] } },
  });
  const others = await db.collection("others", { validator: type({ level: "number = 1" }) });

  expectTypeOf(await users.get("ada")).toEqualTypeOf<z.output<typeof validator> | undefined>();
  expectTypeOf(await others.get("ada")).toEqualTypeOf<{ level: number } | undefined>();
  expectTypeOf(() => [
    // @ts-expect-error -- the input of the validator, without its default
    users.put("ada", { email: "a" }),
    // @ts-expect-error -- a misspelt index
    users.by("emial"),
    // @ts-expect-error -- a misspelt field
    db.collection("a", { validator, indexes: { email: { fields: ["emial"] } } }),
    // @ts-expect-error -- a migration without a result
    db.collection("a", { migrations: [{ name: "a", change: () => {} }] }),
  ]).toBeFunction();
});
