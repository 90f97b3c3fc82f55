import { expect, test } from "vitest";
import { all } from "../stage.ts";
import { keysOf, manyUsers, openUsers } from "./users.ts";

test("a duplicate fails with its field and both keys, and writes nothing", async () => {
  const { users } = await openUsers();
  await users.put("ada", { email: "a" });

  const batch = users.batch([
    { key: "bob", value: { email: "b" } },
    { key: "eve", value: { email: "a" } },
  ]);

  const facts = { field: "email", key: "eve", otherKey: "ada" };
  await expect(batch).rejects.toMatchObject({ code: "ERR_HOLDFAST_NOT_UNIQUE", call: "batch", facts });
  expect(await users.check()).toMatchObject({ recordsCount: 1, entriesCount: 1, problemsCount: 0 });
});

test("of writes that share a commit, only the duplicates fail", async () => {
  const { users } = await openUsers();

  await Promise.allSettled(["a", "b", "a", "c", "b"].map((email, at) => users.put(String(at), { email })));

  expect(keysOf(await all(users.by("email").scan()))).toBe("0 1 3");
});

test("two records of one batch swap their unique values", async () => {
  const { users } = await openUsers();
  const write = (...emails: string[]) =>
    users.batch(emails.map((email, at) => ({ key: String(at), value: { email } })));
  await write("a", "b");

  await write("b", "a");

  expect(keysOf(await all(users.by("email").scan()))).toBe("1 0");
});

test.each([[NaN], [["a"]], [{}], ["x".repeat(1020)]])(
  "a value that cannot be indexed fails with its field (%#)",
  async (email) => {
    const { users } = await openUsers();

    await expect(users.put("ada", { email: email as string })).rejects.toMatchObject({
      code: "ERR_HOLDFAST_NOT_INDEXABLE",
      facts: { field: "email" },
    });

    expect(await users.has("ada")).toBe(false);
  },
);

test("a record is stored as it was at the call", async () => {
  const { users } = await openUsers();
  const user = { email: "a" };

  const written = users.put("ada", user);
  user.email = "b";

  expect(await users.by("email").get("a")).toEqual({ key: "ada", value: { email: "a" } });
  await written;
});

test("keys from add sort by age, also within one millisecond", async () => {
  const { users } = await openUsers(":memory:", { clock: () => 5 });

  const keys = await Promise.all(manyUsers(50).map(({ value }) => users.add(value)));

  expect(keysOf(await all(users.scan()))).toBe(keys.join(" "));
});

test("concurrent updates all count, and one that throws fails alone", async () => {
  const { users } = await openUsers();
  const initial = { team: "red", points: 0 };
  const score = () =>
    users.update("ada", (user) => Object.assign(user, { points: Number(user.points) + 1 }), { initial });

  const results = await Promise.allSettled([
    score(),
    users.update("ada", () => Promise.reject(new Error("no"))),
    score(),
  ]);

  expect(results).toMatchObject([
    { value: { points: 1 } },
    { reason: { message: "no" } },
    { value: { points: 2 } },
  ]);
  expect([await users.by("rank").count(), initial.points]).toEqual([1, 0]);
  expect(await users.update("nobody", (user) => user)).toBeUndefined();
});

test("an update that reads its own collection is refused instead of waiting forever, however often it ran before", async () => {
  const { db, users } = await openUsers();
  await users.put("ada", {});
  const update = (handle: Pick<typeof users, "update" | "get">, reads: boolean) =>
    handle.update("ada", async (user) =>
      (await Promise.resolve(reads)) ? { ...(await handle.get("ada")) } : user,
    );
  for (let count = 0; count < 40; count += 1) await update(users, false);

  await expect(update(users, true)).rejects.toThrow("could wait for that write forever");
  await expect(db.transaction((tx) => update(tx.in(users), true))).rejects.toThrow(
    "could wait for that write forever",
  );
});

test("an expired record frees its unique value, also after an update", async () => {
  let nowMs = 1000;
  const { users } = await openUsers(":memory:", { clock: () => nowMs });
  await users.put("ada", { email: "a" }, { expiresMs: 500 });
  await users.put("bob", { email: "b" }, { expiresAtMs: new Date(1500) });
  await users.update("ada", () => ({ email: "c" }));
  await users.setLifetime("bob", {});
  nowMs = 1499;
  await expect(users.put("eve", { email: "c" })).rejects.toThrow("unique");

  nowMs = 1500;

  await users.put("eve", { email: "c" });
  expect(keysOf(await all(users.by("email").scan()))).toBe("bob eve");
});

test("a transaction commits records, items and jobs together, and sees its writes without awaiting them", async () => {
  const { db, users } = await openUsers();
  const mail = await db.queue("mail");
  const signUp = (key: string) =>
    db.transaction(async (tx) => {
      tx.put(key, "new");
      void tx.in(mail).add({ key });
      void tx.in(users).put(key, { email: "a" });
      return keysOf(await all(tx.in(users).by("email").scan()));
    });

  expect(await signUp("ada")).toBe("ada");
  await expect(signUp("eve")).rejects.toMatchObject({ code: "ERR_HOLDFAST_NOT_UNIQUE" });

  expect([await db.count(), await users.count(), (await mail.counts()).waiting]).toEqual([1, 1, 1]);
});

test("a query in a transaction sees an earlier write that was not awaited", async () => {
  const { db, users } = await openUsers();

  const [, count] = await Promise.all([
    users.put("ada", { email: "a" }),
    db.transaction((tx) => tx.in(users).by("email").count()),
  ]);

  expect(count).toBe(1);
});

test("a collection refuses mistakes, also in a database that is not strict", async () => {
  const { db, users } = await openUsers();
  await users.put("bob", {});

  await expect(db.transaction(() => users.put("ada", {}))).rejects.toThrow("tx.in(collection)");
  await expect(users.put("ada", {}, { expiresAtMs: 1_900_000_000 })).rejects.toThrow("multiply seconds");
  await expect(users.batch([{ key: "ada", value: {}, expiresAtMs: 60_000 }])).rejects.toThrow("decades ago");
  await expect(users.put("ada", {}, { ephemeral: true } as never)).rejects.toThrow("cannot be ephemeral");
  await expect(users.put("bob", undefined as never)).rejects.toThrow("must be an object");
  await expect(users.add([{}] as never)).rejects.toThrow("must be an object");
  await expect(users.put("", {})).rejects.toMatchObject({ code: "ERR_HOLDFAST_KEY_TOO_LONG" });
  await expect(users.batch([{ key: "bob", value: undefined as never }])).rejects.toThrow("omit the field");
  await expect(users.batch(manyUsers(10_001))).rejects.toThrow("at most 10000");
  await expect(users.update("bob", () => undefined as never)).rejects.toThrow("must return the new record");
  await expect(db.collection("users", { indexes: { best: { fields: ["-points"] } } })).rejects.toThrow(
    "descending: true",
  );
  await expect(db.collection("main")).rejects.toThrow("is a plain dataset");
  expect(keysOf(await all(users.scan()))).toBe("bob");
});

test("a watch reports records, and none of their entries", async () => {
  const { users } = await openUsers();
  const watch = users.watch();
  await watch.ready;

  await Promise.all([
    users.put("ada", { email: "a" }),
    users.put("ada", { email: "b" }),
    users.delete("ada"),
  ]);

  for (const value of [{ email: "a" }, { email: "b" }, undefined])
    expect((await watch.next()).value).toMatchObject({ key: "ada", value });
});
