/* `deleteRange` of a collection and of an index. */
import { expect, test } from "vitest";
import { openHere } from "../stage.ts";
import { postsOf } from "./posts.ts";
import { manyUsers, openUsers } from "./users.ts";

test("a range of many steps is deleted with its entries, and nothing beside it", async () => {
  const { users } = await openUsers();
  await users.batch(manyUsers(900));

  expect(await users.deleteRange({ from: "00100", before: "00400" })).toBe(300);
  expect(await users.by("rank").deleteRange({ prefix: ["red"], after: 49, to: 799 })).toBe(450);
  expect(await users.by("rank").deleteRange({ prefix: ["red"], reverse: true, limit: 99 })).toBe(99);

  expect(await users.check()).toMatchObject({ recordsCount: 51, entriesCount: 102, problemsCount: 0 });
  expect([await users.has("00800"), await users.deleteRange({ all: true })]).toEqual([true, 51]);
});

test("a missing value inside a bound deletes nothing", async () => {
  const { users } = await openUsers();
  await users.batch([...manyUsers(3), { key: "x", value: { team: "null", points: 1 } }]);

  for (const deletion of [
    () => users.deleteRange({ before: "undefined-01" }),
    () => users.by("email").deleteRange({ before: "undefined" }),
    () => users.by("rank").deleteRange({ to: ["undefined-01", 5] }),
  ])
    await expect(deletion()).rejects.toMatchObject({ name: "TypeError", code: "mistake.range" });
  expect(await users.by("rank").deleteRange({ prefix: ["null"], to: ["null", 5] })).toBe(1);
  expect(await users.count()).toBe(3);
});

test("a record that the range has several times counts once", async () => {
  const posts = await postsOf(await openHere(":memory:"));
  const tags = Array.from({ length: 20 }, (_, at) => `spam${at}`);
  await posts.batch(["a", "b"].map((slug) => ({ key: slug, value: { slug, tags, at: 1 } })));

  expect(await posts.by("tag").deleteRange({ startsWith: "spam" })).toBe(2);
});

test("a deletion keeps its place among calls that are not awaited", async () => {
  const { users } = await openUsers();

  const [, count, , left] = await Promise.all([
    users.batch(manyUsers(100)),
    users.by("rank").deleteRange({ prefix: ["red"] }),
    users.put("zoe", { team: "red", points: 1000 }),
    users.by("rank").count(),
  ]);

  expect([count, left]).toEqual([100, 1]);
});

test("in a transaction, all steps take effect or none", async () => {
  const { db, users } = await openUsers();
  await users.batch(manyUsers(100));

  const failing = db.transaction(async (tx) => {
    throw new Error(
      `after ${await tx
        .in(users)
        .by("rank")
        .deleteRange({ prefix: ["red"] })}`,
    );
  });
  await expect(failing).rejects.toThrow("after 100");
  await db.transaction((tx) => void tx.in(users).deleteRange({ before: "00060" }));

  expect(await users.count()).toBe(40);
});

test.each<[object | undefined, string]>([
  [undefined, "{ all: true }"],
  [{ limit: 5 }, "{ all: true }"],
  [{ prefix: [] }, "{ all: true }"],
  [{ from: null }, "{ all: true }"],
  [{ startsWith: "" }, "{ all: true }"],
  [{ prefix: ["red"], before: undefined }, "before is undefined"],
  [{ prefix: [undefined] }, "the field team"],
  [{ prefix: ["red"], before: "5" }, "holds a number"],
  [{ where: { team: "red" } }, "where"],
])("a variable that went wrong deletes nothing: %j", async (range, text) => {
  const { users } = await openUsers();
  await users.batch(manyUsers(3));

  await expect(users.by("rank").deleteRange(range as never)).rejects.toThrow(text);
  await expect(users.deleteRange({ prefix: "" })).rejects.toThrow("{ all: true }");
  expect(await users.count()).toBe(3);
});
