/* An index holds what it says: the types of ranges, paths through arrays, declared indexes, and scans in transactions. */
import { expect, test } from "vitest";
import { all, openHere } from "../stage.ts";
import { INDEXES, keysOf, manyUsers, migrateUsers, openUsers, type User, usersOf } from "./users.ts";

const [EARLY, LATE] = [new Date("2019-01-01"), new Date("2030-01-01")];
const MIDDLE = new Date("2026-01-01");

async function coupons() {
  const db = await openHere(":memory:");
  const records = await db.collection("coupons", {
    indexes: { until: { fields: ["shop", "until"], mixedTypes: true } },
  });
  const values = { flag: true, early: EARLY, late: LATE, number: 7, text: EARLY.toISOString() };
  await records.batch(
    ["a", "b"].flatMap((shop) =>
      Object.entries(values).map(([name, until]) => ({ key: `${shop}-${name}`, value: { shop, until } })),
    ),
  );
  return { db, records };
}

test.each([
  [{ prefix: ["a"], from: MIDDLE }, "a-late"],
  [{ prefix: ["a"], before: MIDDLE }, "a-early"],
  [{ prefix: ["a"], after: 0, reverse: true }, "a-number"],
  [{ prefix: ["b"], to: "3" }, "b-text"],
  [{ from: ["b", MIDDLE] }, "b-late"],
  [{ from: ["a", MIDDLE], to: ["b", MIDDLE] }, "a-late b-early"],
  [{ from: ["a", MIDDLE], to: ["b", MIDDLE], reverse: true }, "b-early a-late"],
  [{ after: ["a", 0] }, "a-number b-flag b-early b-late b-number b-text"],
  [{ prefix: ["a"], from: MIDDLE, to: "3" }, "a-late a-number a-text"],
] as const)("a range does not return values of another type than its bounds (%#)", async (range, keys) => {
  const { db, records } = await coupons();
  const until = records.by("until");
  const pages = [await until.page({ ...range, limit: 1 })];

  for (const { cursor } of pages)
    if (cursor !== undefined) pages.push(await until.page({ ...range, limit: 1, cursor }));

  expect(pages.map(({ items }) => keysOf(items)).join(" ")).toBe(keys);
  expect(keysOf(await all(until.scan(range)))).toBe(keys);
  expect(keysOf(await db.transaction((tx) => all(tx.in(records).by("until").scan(range))))).toBe(keys);
  expect(await until.count(range)).toBe(keys.split(" ").length);
  expect(await until.count({ ...range, limit: 1 })).toBe(1);
});

test.each([false, true])(
  "an exact value of the wrong type is refused each time (unique: %s)",
  async (unique) => {
    const db = await openHere(":memory:");
    const orders = await db.collection("orders", { indexes: { customer: { fields: ["customer"], unique } } });
    const index = orders.by("customer");
    expect(await index.get("7")).toBeUndefined();
    await orders.put("first", { customer: 7 });

    for (let round = 0; round < 2; round += 1) {
      await expect(index.get("7")).rejects.toThrow("asked for text, but the field customer holds a number");
      await expect(index.count({ prefix: [true] })).rejects.toThrow("asked for a boolean");
      await expect(all(index.scan({ startsWith: "7" }))).rejects.toThrow(TypeError);
      await expect(index.deleteRange({ prefix: ["7"] })).rejects.toThrow(TypeError);
      await expect(db.transaction((tx) => tx.in(orders).by("customer").get("7"))).rejects.toThrow(TypeError);
      expect(await index.get(8n)).toBeUndefined();
    }
  },
);

test("a handle with mixedTypes may ask for a type that no record has yet", async () => {
  const db = await openHere(":memory:");
  const mixed = await db.collection("things", { indexes: { id: { fields: ["id"], mixedTypes: true } } });
  await mixed.put("first", { id: 7 });

  expect([await mixed.by("id").get("a"), await mixed.by("id").count({ from: "a" })]).toEqual([undefined, 0]);
});

const THROUGH_ARRAY = {
  code: "ERR_HOLDFAST_NOT_INDEXABLE",
  facts: { field: "logins.address" },
  message: expect.stringContaining("each: true"),
};

test.each([
  [[{ address: "a" }], false],
  [[{ address: "a" }], true],
  [new Set([{ address: "a" }]), false],
  [new Map([["address", "a"]]), true],
])("an index refuses a record whose path leads through elements (%#)", async (logins, unique) => {
  const db = await openHere(":memory:");
  const users = await db.collection("users", { indexes: { login: { fields: ["logins.address"], unique } } });
  await users.put("ada", { logins: [] });

  await expect(users.put("eve", { logins })).rejects.toMatchObject(THROUGH_ARRAY);
  await expect(users.update("ada", () => ({ logins }))).rejects.toMatchObject(THROUGH_ARRAY);

  expect(await all(users.scan())).toEqual([{ key: "ada", value: { logins: [] } }]);
});

test("an index whose path leads through a stored array is not built, but one may name a position", async () => {
  const db = await openHere(":memory:");
  await (await db.collection("users")).put("ada", { logins: [{ address: "a" }] });

  await expect(
    db.collection("users", { indexes: { login: { fields: ["logins.address"] } } }),
  ).rejects.toMatchObject(THROUGH_ARRAY);
  const users = await db.collection("users", {
    indexes: { first: { fields: ["logins.0.address", "logins.length"] } },
  });

  expect(await users.by("first").get(["a", 1])).toMatchObject({ key: "ada" });
  expect(await users.indexes()).toMatchObject([{ name: "first" }]);
});

async function withoutIndexes(removal: "rollback" | "dropIndex") {
  const db = await openHere(":memory:");
  const operator = await db.collection<User>("users");
  await operator.batch(manyUsers(300));
  await operator.snapshot("before");
  const users = await usersOf(db);
  await (removal === "rollback" ? operator.rollback("before") : operator.dropIndex("email"));
  return { db, operator, users };
}

test.each(["rollback", "dropIndex"] as const)(
  "after another handle's %s, writes build the declared index again, in their order, and refuse duplicates",
  async (removal) => {
    const { db, users } = await withoutIndexes(removal);

    const outcomes = await Promise.allSettled([
      users.put("eve", { email: "299@example.org" }),
      users.put("ada", { email: "a", points: 1 }),
      users.update("ada", (user) => ({ ...user, points: 2 })),
      users.get("ada"),
    ]);

    expect(outcomes).toMatchObject([
      { reason: { code: "ERR_HOLDFAST_NOT_UNIQUE" } },
      { status: "fulfilled" },
      { value: { points: 2 } },
      { value: { points: 2 } },
    ]);
    expect(await (await usersOf(db)).check()).toMatchObject({ entriesCount: 601, problemsCount: 0 });
  },
);

test("a transaction and a migration do not write without a declared index either", async () => {
  const [one, other] = [await withoutIndexes("rollback"), await withoutIndexes("rollback")];
  const refusal = { code: "ERR_HOLDFAST_NOT_UNIQUE" };

  await expect(
    one.db.transaction((tx) => void tx.in(one.users).put("eve", { email: "299@example.org" })),
  ).rejects.toMatchObject(refusal);
  await expect(migrateUsers(other.db, () => ({ email: "a" }), { indexes: INDEXES })).rejects.toMatchObject(
    refusal,
  );
});

test("a write fails while its declared index cannot be built again, and works once the duplicate is gone", async () => {
  const { operator, users } = await withoutIndexes("rollback");
  await operator.put("twin", { email: "0@example.org" });

  await expect(users.put("ada", { email: "a" })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_INDEX_UNKNOWN",
    cause: { facts: { key: "twin" } },
  });
  await operator.delete("twin");
  await users.put("ada", { email: "a" });

  expect(await users.by("email").get("a")).toMatchObject({ key: "ada" });
});

test("a write fails if another index has taken the name of a declared one", async () => {
  const { db, users } = await withoutIndexes("dropIndex");
  await db.collection("users", { indexes: { email: { fields: ["email"] } } });

  await expect(users.put("ada", {})).rejects.toMatchObject({ code: "ERR_HOLDFAST_INDEX_DIFFERS" });
});

test("a handle that has dropped an index itself writes without it", async () => {
  const { users } = await openUsers();
  await users.dropIndex("email");

  await users.put("ada", { email: "a" });

  expect(await users.indexes()).toMatchObject([{ name: "rank" }]);
});

test("a transaction that takes the first record of an index does not depend on the later ones", async () => {
  const { db, users } = await openUsers();
  await users.batch(manyUsers(20));
  const begun = Promise.withResolvers<void>();
  const changed = begun.promise.then(() => users.update("00010", (user) => ({ ...user, email: "new" })));
  let runsCount = 0;

  await db.transaction(async (tx) => {
    runsCount += 1;
    for await (const { key } of tx.in(users).by("rank").scan()) {
      await tx.in(users).delete(key);
      break;
    }
    begun.resolve();
    await changed;
  });

  expect([runsCount, await users.count(), await users.has("00000")]).toEqual([1, 19, false]);
});

test("a scan by an index in a transaction does not see the writes of its own loop", async () => {
  const { db, users } = await openUsers();
  const records = manyUsers(40);
  await users.batch(records);

  const seen = await db.transaction(async (tx) => {
    const found = [];
    for await (const record of tx.in(users).by("rank").scan()) {
      found.push(record);
      void tx.in(users).update(record.key, (user) => ({ ...user, points: 100 + found.length }));
      void tx.in(users).update("00030", (user) => ({ ...user, email: `${found.length}` }));
      void tx.in(users).delete("00039");
      void tx.in(users).add({ team: "red", points: 35.5 });
    }
    return found;
  });

  expect(seen).toEqual(records);
});
