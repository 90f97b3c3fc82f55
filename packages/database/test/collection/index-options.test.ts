/* The options of indexes, as a program meets them. The model tries their combinations. */
import { expect, expectTypeOf, test } from "vitest";
import * as z from "zod";
import { all, openHere } from "../stage.ts";
import { type Post, POST_INDEXES, postsOf } from "./posts.ts";
import { keysOf } from "./users.ts";

const NOT_UNIQUE = { code: "ERR_HOLDFAST_NOT_UNIQUE" };

async function opened(records: Record<string, Post> = {}) {
  const db = await openHere(":memory:");
  const posts = await postsOf(db);
  await posts.batch(Object.entries(records).map(([key, value]) => ({ key, value })));
  return { db, posts };
}

test("a name is unique in any case, and a deleted record does not block it", async () => {
  const { posts } = await opened({ a: { slug: "Straße" } });

  await expect(posts.put("b", { slug: "STRASSE" })).rejects.toMatchObject({
    facts: { field: "slug", otherKey: "a" },
  });
  await posts.update("a", (post) => ({ ...post, deletedAt: new Date() }));
  await posts.put("b", { slug: "STRASSE" });

  expect(await posts.by("slug").get("strasse")).toEqual({ key: "b", value: { slug: "STRASSE" } });
  expect(await posts.by("slug").count({ startsWith: "sTRAß" })).toBe(1);
  await expect(posts.update("a", (post) => ({ ...post, deletedAt: null }))).rejects.toMatchObject(NOT_UNIQUE);
});

test("a tag finds its posts, the newest first, and a range of tags finds a post once for each", async () => {
  const { posts } = await opened({
    a: { slug: "a", tags: ["db", "js", "db"], at: 1 },
    b: { slug: "b", tags: ["db"], at: 2 },
    c: { slug: "c", tags: [], at: 3, replies: [{ by: "Ada" }, { by: "ADA" }, { by: "Bob" }] },
  });
  const keysBy = async (range: object) => keysOf(await all(posts.by("tag").scan(range)));

  expect([
    await keysBy({ prefix: ["db"] }),
    await keysBy({ prefix: ["db"], from: 2 }),
    await keysBy({}),
  ]).toEqual(["b a", "b", "b a a"]);
  expect(await keysBy({ from: ["db", 1], to: ["db", 2] })).toBe("b a");
  expect(await posts.by("replier").count({ prefix: ["ada"] })).toBe(1);
  await expect(keysBy({ prefix: ["db"], from: 2, to: 1 })).rejects.toThrow("swapped");
  await expect(keysBy({ prefix: ["db"], from: "1" })).rejects.toThrow(
    "is text, but the field at holds a number",
  );
});

test("too many elements, or one without an order, are refused", async () => {
  const { posts } = await opened();
  const tags = Array.from({ length: 1001 }, (_, at) => `t${at}`);

  await expect(posts.put("a", { slug: "a", tags, at: 1 })).rejects.toThrow(
    "more than 1000 distinct elements",
  );
  await expect(posts.put("a", { slug: "a", tags: [{}] as never, at: 1 })).rejects.toThrow(
    "must have only elements",
  );
  await posts.put("a", { slug: "a", tags: tags.slice(1), at: 1 });

  expect(await posts.check()).toMatchObject({ entriesCount: 1002, problemsCount: 0 });
});

test("the roots of a tree are found by null, and all other nodes after it", async () => {
  const { posts } = await opened({
    a: { slug: "a" },
    b: { slug: "b", parent: null },
    c: { slug: "c", parent: "a" },
  });
  const keysBy = async (range: object) => keysOf(await all(posts.by("parent").scan(range)));

  expect([
    await keysBy({ prefix: [null] }),
    await keysBy({ after: null }),
    await keysBy({ to: "z" }),
  ]).toEqual(["a b", "c", "c"]);
  await expect(keysBy({ from: 1 })).rejects.toThrow("holds text");
  await expect(keysBy({ prefix: [undefined] })).rejects.toThrow(TypeError);
});

test.each([
  [{ roles: "admin" }, { roles: ["admin"] }],
  [{ "mails.isVerified": true }, { mails: [{ isVerified: true }] }],
  [{ "flags.deletedAt": null }, { flags: [{ deletedAt: 1 }] }],
])("the condition %j does not misjudge an array in silence", async (where, record) => {
  const db = await openHere(":memory:");
  const users = await db.collection("users", {
    indexes: { name: { fields: ["name"], unique: true, where } as never },
  });

  await expect(users.put("a", { name: "ada", ...record })).rejects.toThrow("where compares a single value");
});

test("in a unique index, null counts as a value", async () => {
  const db = await openHere(":memory:");
  const nodes = await db.collection("nodes", {
    indexes: { name: { fields: [{ path: "parent", nulls: true }, "name"], unique: true } },
  });
  await nodes.put("a", { name: "etc" });

  await expect(nodes.put("b", { name: "etc", parent: null })).rejects.toMatchObject(NOT_UNIQUE);
});

test("a handle that declares nothing keeps the options, and one that declares others is refused", async () => {
  const { db, posts } = await opened();
  await (await db.collection("posts")).put("a", { slug: "A" });
  const declare = (slug: object) => db.collection("posts", { indexes: { slug } as never });

  expect((await posts.by("slug").get("a"))?.key).toBe("a");
  expect((await posts.indexes())[0]).toStrictEqual({
    name: "slug",
    fields: ["slug"],
    fieldOptions: [{ ignoreCase: true }],
    unique: true,
    where: { deletedAt: null },
    state: "ready",
  });
  await declare({ ...POST_INDEXES.slug, fields: [{ descending: false, ignoreCase: true, path: "slug" }] });
  for (const change of [{ where: {} }, { fields: ["slug"] }])
    await expect(declare({ ...POST_INDEXES.slug, ...change })).rejects.toMatchObject({
      code: "ERR_HOLDFAST_INDEX_DIFFERS",
    });
});

test.each<[object, string]>([
  [
    {
      fields: [
        { path: "a", each: true },
        { path: "b", each: true },
      ],
    },
    "only one may have it",
  ],
  [{ fields: [{ path: "a", ignorecase: true }] }, "ignoreCase"],
  [{ fields: [{ each: true }] }, "fields[0].path"],
  [{ fields: ["a"], where: { at: new Date() } }, "where.at"],
  [{ fields: ["a"], where: { at: { $gt: 1 } } }, "must equal"],
  [{ fields: ["a"], where: { at: undefined } }, "where.at"],
  [{ fields: ["a"], where: () => true }, "where"],
])("the declaration %j is refused", async (index, text) => {
  const db = await openHere(":memory:");

  await expect(db.collection("posts", { indexes: { index } as never })).rejects.toThrow(text);
});

test.each([
  ...["*tags", "tags[]", "items[].sku", "items.*.id", "items.$.id", "tags.$**"].map((path) => [
    path,
    "each: true",
  ]),
  ...["b desc", "-created", "b: -1"].map((path) => [path, "descending: true"]),
  ...["[a+b]", "a+b", "a, b"].map((path) => [path, "one by one"]),
  ...["$.a", "/a/b", "a->b", "a[0]"].map((path) => [path, '"address.city"']),
  ...["a ASC", " a", "+a"].map((path) => [path, "declare the plain path"]),
  ["++id", "add()"],
  ["lower(email)", "ignoreCase: true"],
  ["length(name)", "store the result"],
  ["a NULLS FIRST", "nulls: true"],
  ["&email", "unique: true"],
])("the path %j is refused with the right way, unless it is declared literal", async (path = "", advice) => {
  const db = await openHere(":memory:");
  const declare = (index: object) =>
    db.collection("posts", { indexes: { index: { fields: ["at"], ...index } } });

  for (const index of [{ fields: [path] }, { fields: [{ path, each: true }] }, { where: { [path]: 1 } }])
    await expect(declare(index)).rejects.toThrow(advice);
  expect(await db.datasets()).toEqual(["main"]);

  const posts = await declare({ fields: [path], literalPaths: true });
  await posts.put(
    "a",
    path.split(".").reduceRight<object | number>((value, name) => ({ [name]: value }), 1) as never,
  );
  expect(await posts.by("index").get(1)).toMatchObject({ key: "a" });
});

test("the usual names of fields and columns are paths", async () => {
  const db = await openHere(":memory:");
  const fields = [
    "first name",
    "Price (EUR)",
    "km/h",
    "R&D",
    "@type",
    "$id",
    "og:image",
    "e-mail",
    "desc",
    "größe",
  ];

  const things = await db.collection("things", { indexes: { index: { fields } } });

  expect(await things.indexes()).toMatchObject([{ fields }]);
});

test("the types of queries follow the options", async () => {
  const db = await openHere(":memory:");
  const validator = z.object({
    slug: z.string(),
    tags: z.array(z.string()),
    at: z.number(),
    parent: z.string().nullable(),
    deletedAt: z.date().optional(),
    replies: z.array(z.object({ by: z.string() })),
  });
  const posts = await db.collection("posts", { validator, indexes: POST_INDEXES });
  const [slug, tag, parent, replier] = [
    posts.by("slug"),
    posts.by("tag"),
    posts.by("parent"),
    posts.by("replier"),
  ];

  expectTypeOf<Parameters<typeof tag.get>[0]>().toEqualTypeOf<readonly [string, number]>();
  expectTypeOf<Parameters<typeof parent.get>[0]>().toEqualTypeOf<readonly [string | null, string]>();
  expectTypeOf<Parameters<typeof replier.get>[0]>().toEqualTypeOf<string | readonly [string]>();
  expectTypeOf(posts.at("monday").by("tag")).not.toHaveProperty("deleteRange");
  // @ts-expect-error -- The field has no `nulls`.
  await expect(slug.get(null)).rejects.toThrow("null needs { path, nulls: true }");
  // @ts-expect-error -- An array needs `each`.
  await db.collection("others", { validator, indexes: { tag: { fields: [{ path: "tags" }] } } });
  // @ts-expect-error -- The field is a number.
  await db.collection("others", { validator, indexes: { slug: { fields: ["slug"], where: { at: "1" } } } });
});
