/* `insert`, and uniqueness at the end of a transaction. */
import { expect, test } from "vitest";
import { openUsers } from "./users.ts";

async function opened() {
  const { db, users } = await openUsers();
  await users.batch(["ada", "bob"].map((key) => ({ key, value: { email: `${key}@x` } })));
  const owners = async () =>
    await Promise.all(["ada@x", "bob@x"].map(async (email) => (await users.by("email").get(email))?.key));
  return { db, users, owners };
}

test("of several inserts of one key, only the first succeeds, and an expired record is no obstacle", async () => {
  const { users } = await opened();
  await users.put("eve", {}, { expiresMs: 1 });
  await expect.poll(() => users.has("eve")).toBe(false);

  const outcomes = await Promise.allSettled([1, 2].map((points) => users.insert("eve", { points })));

  expect(outcomes).toMatchObject([
    { status: "fulfilled" },
    { reason: { code: "ERR_HOLDFAST_NOT_UNIQUE", facts: { key: "eve", field: "key" } } },
  ]);
  expect(await users.get("eve")).toEqual({ points: 1 });
});

test("two records swap their unique values in a transaction, whose queries then find both", async () => {
  const { db, users, owners } = await opened();

  const seen = await db.transaction(async (tx) => {
    await tx.in(users).put("ada", { email: "bob@x" });
    await tx.in(users).update("bob", (user) => ({ ...user, email: "ada@x" }));
    return (await tx.in(users).by("email").get("bob@x"))?.key;
  });

  expect([seen, await owners()]).toEqual(["ada", ["bob", "ada"]]);
  expect(await users.check()).toMatchObject({ problemsCount: 0 });
});

test("a write that frees the value counts, even if it is not awaited", async () => {
  const { db, users, owners } = await opened();

  await db.transaction(async (tx) => {
    await tx.in(users).put("ada", { email: "bob@x" });
    void tx.in(users).delete("bob");
  });

  expect(await owners()).toEqual([undefined, "ada"]);
});

test("a range does not leave out a record whose unique value is still taken", async () => {
  const { db, users, owners } = await opened();
  const inSwap = <R>(use: (byEmail: ReturnType<typeof users.by<"email">>) => Promise<R>) =>
    db.transaction(async (tx) => {
      await tx.in(users).put("ada", { email: "bob@x" });
      const result = await use(tx.in(users).by("email"));
      await tx.in(users).put("bob", { email: "ada@x" });
      return result;
    });
  const refused = { facts: { key: "ada", otherKey: "bob" } };

  await expect(inSwap((index) => index.deleteRange({ from: "a" }))).rejects.toMatchObject(refused);
  await expect(inSwap((index) => index.count())).rejects.toMatchObject(refused);
  await expect(inSwap((index) => index.scan({ startsWith: "b" }).next())).rejects.toMatchObject(refused);
  expect([await inSwap((index) => index.count({ before: "b" })), await owners()]).toEqual([
    0,
    ["bob", "ada"],
  ]);
});

test("a duplicate that the transaction takes back leaves the owner its entry", async () => {
  const { db, users, owners } = await opened();

  await db.transaction(async (tx) => {
    await tx.in(users).put("eve", { email: "bob@x" });
    await tx.in(users).delete("eve");
  });

  expect(await owners()).toEqual(["ada", "bob"]);
});

test("a duplicate that stays fails the whole transaction, also if two records want a freed value", async () => {
  const { db, users, owners } = await opened();
  const claim = (keys: readonly string[], freed: readonly string[]) =>
    db.transaction(async (tx) => {
      tx.put("noted", true);
      for (const key of keys) await tx.in(users).put(key, { email: "bob@x" });
      for (const key of freed) await tx.in(users).delete(key);
    });

  await expect(claim(["eve"], [])).rejects.toMatchObject({ facts: { key: "eve", otherKey: "bob" } });
  await expect(claim(["eve", "ada"], ["bob"])).rejects.toMatchObject({
    facts: { key: "ada", otherKey: "eve" },
  });
  expect([await db.get("noted"), await owners()]).toEqual([undefined, ["ada", "bob"]]);
});
