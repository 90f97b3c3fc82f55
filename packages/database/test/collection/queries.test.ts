import { newFolder } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { all, evictable, openHere } from "../stage.ts";
import { INDEXES, keysOf, manyUsers, openUsers, type User, type Users, usersOf } from "./users.ts";

const CURSOR_INVALID = { code: "ERR_HOLDFAST_CURSOR_INVALID" };

async function league(): Promise<Users> {
  const { users } = await openUsers();
  const rows = {
    a: ["blue", 5],
    b: ["red", -1],
    c: ["red", 9],
    d: ["red", 9],
    e: ["red", 10],
    f: ["red/2", 1],
  } as const;
  await users.batch(
    Object.entries(rows).map(([key, [team, points]]) => ({ key, value: { team, points, email: null } })),
  );
  await users.put("g", { team: "red" });
  return users;
}

test.each([
  [{}, "a b c d e f"],
  [{ prefix: ["red"] }, "b c d e"],
  [{ prefix: ["red", 9], reverse: true }, "d c"],
  [{ prefix: ["red"], from: 9 }, "c d e"],
  [{ prefix: ["red"], after: 9 }, "e"],
  [{ prefix: ["red"], to: ["red", 9] }, "b c d"],
  [{ prefix: ["red"], before: 9 }, "b"],
  [{ from: ["red", 10], to: "red" }, "e"],
  [{ after: "red" }, "f"],
  [{ startsWith: "re", reverse: true }, "f e d c b"],
  [{ startsWith: "x".repeat(2000) }, ""],
] as const)("scans, counts and pages agree on a range (%#)", async (range, keys) => {
  const rank = (await league()).by("rank");
  const pages = [await rank.page({ ...range, limit: 1 })];

  for (const { cursor } of pages)
    if (cursor !== undefined) pages.push(await rank.page({ ...range, limit: 1, cursor }));

  expect(pages.map(({ items }) => keysOf(items)).join(" ")).toBe(keys);
  expect(keysOf(await all(rank.scan(range)))).toBe(keys);
  expect(await rank.count(range)).toBe(keys.replaceAll(" ", "").length);
});

test.each([
  [{ prefix: ["ada"], to: "2026-03-03" }, 'the bound "to" is text, but the field at holds a Date'],
  [{ prefix: ["ada"], from: "2026-03-01", before: "2026-04-01" }, '"from" is text'],
  [{ prefix: ["ada"], before: 0 }, '"before" is a number'],
  [{ after: ["ada", "2026"] }, '"after" is text'],
  [{ from: [7, new Date(0)] }, "is a number, but the field reader holds text"],
] as const)(
  "a bound of the wrong type does not silently select all records or none (%#)",
  async (range, cause) => {
    const db = await openHere(":memory:");
    const loans = await db.collection("loans", { indexes: { lent: { fields: ["reader", "at"] } } });
    const lent = loans.by("lent");
    expect(await lent.count(range)).toBe(0);
    await loans.add({ reader: "ada", at: new Date("2026-03-20") });

    await expect(lent.page({ ...range, limit: 5 })).rejects.toThrow(cause);
    await expect(all(lent.scan(range))).rejects.toThrow(cause);
    await expect(lent.count(range)).rejects.toThrow(TypeError);
    await expect(db.transaction((tx) => tx.in(loans).by("lent").count(range))).rejects.toThrow(cause);
  },
);

test("a field with values of several types takes a bound of each", async () => {
  const db = await openHere(":memory:");
  const shirts = await db.collection("shirts", { indexes: { size: { fields: ["size"], mixedTypes: true } } });
  await shirts.batch([38, "XL"].map((size) => ({ key: `${size}`, value: { size } })));

  expect(keysOf(await all(shirts.by("size").scan({ from: 38n })))).toBe("38");
  expect(keysOf(await all(shirts.by("size").scan({ to: "XL" })))).toBe("XL");
  expect(keysOf(await all(shirts.by("size").scan({ from: 38, to: "XL" })))).toBe("38 XL");
});

test("swapped bounds of each pair, and an invalid date, are refused and not taken for an empty range", async () => {
  const rank = (await league()).by("rank");

  for (const low of ["from", "after"])
    for (const high of ["to", "before"]) {
      await expect(rank.count({ prefix: ["red"], [low]: 10, [high]: 9 })).rejects.toThrow("swapped");
      expect(await rank.count({ prefix: ["red"], [low]: 8, [high]: 8 })).toBe(0);
    }
  await expect(rank.count({ from: new Date("31.03.2026") as never })).rejects.toThrow("not an invalid Date");
});

test("a cursor of another range, or an edited one, never leaves the range", async () => {
  const users = await league();
  const rank = users.by("rank");

  for (const other of [{ limit: 1 }, { limit: 1, reverse: true }])
    for (const reverse of [false, true]) {
      const [byRank, byKey] = [await rank.page(other), await users.page(other)];
      const range = { prefix: ["red"], after: -1, before: 10, limit: 9, reverse } as const;
      expect(keysOf((await rank.page({ ...range, cursor: byRank.cursor })).items)).toMatch(/^[cd ]*$/);
      expect(
        keysOf(
          (await users.page({ after: "b", before: "e", limit: 9, cursor: byKey.cursor, reverse })).items,
        ),
      ).toMatch(/^[cd ]*$/);
    }
  for (const cursor of [
    "<b>",
    "undefined",
    "2",
    "____",
    (await rank.page({ limit: 1 })).cursor?.slice(0, -2),
  ])
    await expect(rank.page({ limit: 1, cursor })).rejects.toThrow(RangeError);
});

test("a cursor of another index or collection is an error, and not an empty last page", async () => {
  const { db, users } = await openUsers();
  const guests = await db.collection<User, typeof INDEXES>("guests", { indexes: INDEXES });
  await Promise.all([users, guests].map((each) => each.batch(manyUsers(3))));
  const orders = [users, guests].flatMap((each) => [each, each.by("rank"), each.by("email")]);

  for (const giver of orders)
    for (const reverse of [false, true]) {
      const { cursor } = await giver.page({ limit: 1, reverse });
      const { items } = await giver.page({ limit: 9, reverse, cursor });
      expect(keysOf(items)).toBe(reverse ? "00001 00000" : "00001 00002");
      for (const other of orders.filter((each) => each !== giver))
        await expect(other.page({ limit: 9, reverse, cursor })).rejects.toMatchObject(CURSOR_INVALID);
    }
  const { cursor } = await users.page({ limit: 1 });
  await expect(users.by("rank").page({ limit: 1, cursor })).rejects.toThrow('the index "rank" of "users"');
});

test.each([[["points"]], [["team", { path: "points", descending: true }]]] as const)(
  "a cursor does not fit an index that has returned under its name with another order (%#)",
  async (fields) => {
    const { db, users } = await openUsers();
    await users.batch(manyUsers(3));
    const { cursor } = await users.by("rank").page({ limit: 1 });
    await users.dropIndex("rank");

    const later = await db.collection("users", { indexes: { rank: { fields } } });

    await expect(later.by("rank").page({ limit: 1, cursor })).rejects.toMatchObject(CURSOR_INVALID);
  },
);

test("the cursors that release 0.6 and this one hand out stay valid", async () => {
  const users = await league();

  for (const cursor of ["ypeBYQ", "S5znYQAAdHFRTu-_vw"])
    expect(keysOf((await users.page({ limit: 2, cursor })).items)).toBe("b c");
  for (const cursor of [
    "SWCJdGJsdWUAbmMwMTQwMDAwMDAwMDAwMDA9OmE",
    "wbjCdGJsdWUAbmMwMTQwMDAwMDAwMDAwMDA9OmEAAFRjOHjvv78",
  ])
    expect(keysOf((await users.by("rank").page({ limit: 2, cursor })).items)).toBe("b c");
});

test("a cursor that release 0.7 has handed out in reverse stays valid", async () => {
  const page = await (await league()).page({ limit: 2, reverse: true, cursor: "jr_6YvSPv790cVFO77-_" });

  expect(keysOf(page.items)).toBe("b a");
});

test.each([false, true])(
  "paging meets each key once, however the keys end (reverse: %s)",
  async (reverse) => {
    const records = await (await openHere(":memory:")).collection("records");
    const ends = [
      "",
      "\0",
      "\0\0",
      "\0\0\0",
      "\0b",
      "\x01",
      "\uD7FF",
      "\uE000",
      "😀",
      "\u{10FFFF}",
      "\u{10FFFF}\u{10FFFF}",
    ];
    const keys = [...ends.map((end) => `a${end}`), "b", "c".repeat(1023), "d"];
    await records.batch(keys.map((key) => ({ key, value: {} })));
    if (reverse) keys.reverse();

    let cursor: string | undefined;
    for (const [at, key] of keys.entries()) {
      const page = await records.page({ limit: 1, reverse, cursor });
      expect(keysOf(page.items)).toBe(key);
      ({ cursor } = page);
      if (cursor === undefined) continue;
      const back = await records.page({ limit: 99, reverse: !reverse, cursor });
      expect(back.items.map((item) => item.key)).toEqual(keys.slice(0, at).toReversed());
    }
    expect(cursor).toBeUndefined();
  },
);

test("a query that cannot be meant is refused instead of finding nothing", async () => {
  const users = await league();
  const rank = users.by("rank");

  await expect(rank.count({ prefix: "re" as never })).rejects.toThrow("startsWith");
  await expect(rank.count({ prefix: [undefined as never] })).rejects.toThrow("the field team");
  await expect(rank.count({ prefix: ["red"], from: [9 as never] })).rejects.toThrow("outside the prefix");
  await expect(rank.count({ prefix: ["red"], from: 10, to: 1, reverse: true })).rejects.toThrow("swapped");
  await expect(rank.count({ prefix: ["red", 9], from: 1 })).rejects.toThrow("has only team, points");
  await expect(rank.get("red" as never)).rejects.toThrow("a value for each");
  await expect(rank.page({} as never)).rejects.toThrow("needs a limit");
  await expect(users.by("rnak" as "rank").count()).rejects.toThrow("has email, rank");
});

test("a field may be a path, and a date or a bigint sorts by value", async () => {
  const db = await openHere(":memory:");
  const orders = await db.collection("orders", { indexes: { paid: { fields: ["payment.at", "cents"] } } });
  await orders.put("late", { payment: { at: new Date(10) }, cents: 10n });
  await orders.put("cheap", { payment: { at: new Date(10) }, cents: 9 });
  await orders.put("early", { payment: { at: new Date(-1) }, cents: 99n });
  await orders.put("open", { cents: 1n });

  expect(keysOf(await all(orders.by("paid").scan()))).toBe("early cheap late");
  expect(await orders.by("paid").get([new Date(10), 10])).toMatchObject({ key: "late" });
});

test("a long scan by an index shows one moment while its records move", async () => {
  const users = await usersOf((await evictable()).db);
  await users.batch(manyUsers(350));
  const seen = [];

  for await (const record of users.by("rank").scan({ limit: 330 }))
    if (seen.push(record) === 1)
      await users.batch(manyUsers(350).map(({ key }, at) => ({ key, value: { team: "red", points: -at } })));

  expect(seen).toEqual(manyUsers(330));
});

test("a snapshot and a read-only handle answer queries", async () => {
  const folder = await newFolder();
  const { db, users } = await openUsers(folder);
  await users.batch(manyUsers(150));
  await users.snapshot("full");
  await users.delete("00000");
  await db.close();

  const reader = await usersOf(await openHere(folder, { readOnly: true }));

  expect(await all(reader.by("rank").scan())).toEqual(manyUsers(150).slice(1));
  expect(await all(reader.at("full").by("rank").scan())).toEqual(manyUsers(150));
  expect([await reader.has("00000"), await reader.at("full").has("00000")]).toEqual([false, true]);
  await expect(reader.put("ada", {})).rejects.toMatchObject({ code: "ERR_HOLDFAST_READ_ONLY" });
});
