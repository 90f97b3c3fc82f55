/* The refusals of queries, their conflicts, and the indexes that they make use of. */
import { is } from "@holdfast/collection";
import { newFolder } from "@holdfast/workplace";
import { describe, expect, test } from "vitest";
import type { Value } from "../collection/model/schemas.ts";
import { all, openHere } from "../stage.ts";

const ISSUED = { fields: ["tenant", "at"] };
const LIST = { where: { tenant: "a" }, orderBy: ["at"], limit: 9 };

async function stageOf(issued: Value = ISSUED, count = 6, location = ":memory:") {
  const db = await openHere(location);
  const bills = await db.collection<Value>("bills", { indexes: { issued } });
  const valueOf = (at: number): object => ({ tenant: at % 2 === 0 ? "a" : "b", at, cents: 10 * at });
  await bills.batch(Array.from({ length: count }, (_, at) => ({ key: `k${at}`, value: valueOf(at) })));
  return { db, bills };
}

const keysOf = ({ items }: Value): string => items.map(({ key }: Value) => key).join(" ");

describe("a request cannot widen a query", () => {
  test.for<[string, unknown]>([
    ["undefined", undefined],
    ["an operator of MongoDB", { $ne: null }],
    ["a copy of an operator", structuredClone(is.not(null))],
    ["an array", ["a", "b"]],
    ["a list with undefined", is.oneOf([undefined as never])],
    ["an invalid date", new Date(Number.NaN)],
    ["swapped bounds", is.within({ from: 2, before: 1 })],
  ])("%s as a condition is refused with its path", async ([, tenant]) => {
    const { bills } = await stageOf();
    const where: Value = { tenant };

    for (const call of [
      () => bills.count({ where }),
      () => bills.deleteRange({ where }),
      () => all(bills.scan({ where })),
    ])
      await expect(call()).rejects.toMatchObject({
        name: "TypeError",
        message: expect.stringContaining("where.tenant"),
      });
    expect(await bills.count()).toBe(6);
  });

  test.for<[Value, string]>([
    [{ where: undefined }, "where is undefined"],
    [{ where: {} }, "needs a range"],
    [{ where: { at: is.within({}) } }, "needs a range"],
    [{ where: { at: is.not(is.oneOf([])) } }, "needs a range"],
    [{ where: { tenant: is.startingWith("") } }, "needs a range"],
    [{ where: { tenant: "a", at: is.within({ before: undefined }) } }, "where.at.before is undefined"],
    [{ where: { tenant: is.within({ before: "undefined-01" }) } }, "undefined"],
    [{ where: { $or: "a" } }, "another database"],
    [{ where: { tenant: "a", [Symbol("or")]: [{ at: 0 }] } }, "a symbol"],
  ])("a deletion with a missing value does not delete everything: %j", async ([options, words]) => {
    const { bills } = await stageOf();

    await expect(bills.deleteRange(options)).rejects.toThrow(words);
    expect(await bills.count()).toBe(6);
  });

  test("a cursor of another order is refused", async () => {
    const { bills } = await stageOf();
    const { cursor } = await bills.page({ orderBy: ["at"], limit: 1 });

    for (const orderBy of [[], ["cents"], [{ path: "at", descending: true }]])
      await expect(bills.page({ orderBy, cursor, limit: 1 })).rejects.toMatchObject({
        code: "ERR_HOLDFAST_CURSOR_INVALID",
      });
    expect(
      keysOf(await bills.page({ limit: 2, cursor: (await bills.page({ offset: 2, limit: 1 })).cursor })),
    ).toBe("k3 k4");
  });
});

test("a value that cannot be sorted or summed fails the call, and names its record", async () => {
  const { bills } = await stageOf({ ...ISSUED, include: ["cents"] });
  await bills.put("odd", { tenant: "a", at: 9, cents: { net: 1 } });

  for (const call of [
    () => bills.page({ ...LIST, orderBy: ["cents"] }),
    () => bills.totals({ by: ["cents"] }),
    () => bills.totals({ sum: ["cents"] }),
  ])
    await expect(call()).rejects.toThrow('fails at the record "odd"');
});

test("a sum is exact, or refused", async () => {
  const { bills } = await stageOf(ISSUED, 0);
  const sumOf = async (...values: unknown[]): Promise<unknown> => {
    await bills.deleteRange({ all: true });
    await bills.batch(values.map((cents, at) => ({ key: `${at}`, value: { cents } })));
    return (await bills.totals({ sum: ["cents"] }))[0]?.sum["cents"];
  };

  expect([
    await sumOf(),
    await sumOf(2 ** 53 - 1, 2, -5),
    await sumOf(0.1, 1e20, -1e20),
    await sumOf(2n ** 64n, 1),
  ]).toEqual([0, 2 ** 53 - 4, 0.1, 2n ** 64n + 1n]);
  await expect(sumOf(2 ** 53 - 1, 2)).rejects.toThrow("store bigints");
});

describe("the records that an index leaves out", () => {
  test("one draft is neither lost, nor does it turn a list into a scan of the collection", async () => {
    const { bills } = await stageOf();
    await bills.put("draft", { tenant: "a" });

    expect(keysOf(await bills.page(LIST))).toBe("draft k0 k2 k4");
    expect(await bills.explain(LIST)).toEqual({
      index: "issued",
      ranges: [{ prefix: ["a"] }],
      readsRecords: false,
      sorts: false,
    });
    await bills.put("draft", { tenant: "a", at: 3 });
    expect(keysOf(await bills.page(LIST))).toBe("k0 k2 draft k4");
    expect((await bills.indexes()).map(({ name }) => name)).toEqual(["issued"]);
    await bills.put("draft", { tenant: "a" });
    await bills.dropIndex("issued");
    expect(await bills.check()).toMatchObject({ entriesCount: 0, problemsCount: 0 });
  });

  test("a sparse index does not keep an entry for each record that it leaves out", async () => {
    const { bills } = await stageOf({ ...ISSUED, include: ["cents"] });
    const drafts = Array.from({ length: 3000 }, (_, at) => ({ key: `draft-${at}`, value: { tenant: "b" } }));

    await bills.batch(drafts);

    expect([(await bills.explain(LIST)).index, await bills.count({ where: { tenant: "b" } })]).toEqual([
      undefined,
      3003,
    ]);
    expect((await bills.explain({ where: { tenant: "a", at: 2 } })).index).toBe("issued");
    await bills.deleteRange({ where: { at: null } });
    await bills.rebuild();
    expect((await bills.explain(LIST)).index).toBe("issued");
    expect(await bills.check()).toMatchObject({ entriesCount: 6, problemsCount: 0 });
  });

  test("a handle that only reads, and a snapshot from before the notes, lose no record", async () => {
    const folder = await newFolder();
    const { bills } = await stageOf(ISSUED, 6, folder);
    await bills.put("draft", { tenant: "a" });
    await bills.snapshot("early");
    const reader = await (await openHere(folder, { readOnly: true })).collection("bills");

    for (const each of [reader, bills, reader, bills.at("early")])
      expect(keysOf(await each.page(LIST))).toBe("draft k0 k2 k4");
    await bills.rollback("early");
    await bills.put("later", { tenant: "a" });
    expect(keysOf(await bills.page(LIST))).toBe("draft later k0 k2 k4");
  });
});

test("two releases of a program do not undo each other's included fields", async () => {
  const { db, bills } = await stageOf({ ...ISSUED, include: ["cents"] });

  await db.collection("bills", { indexes: { issued: { ...ISSUED, include: ["status"] } } });
  await db.collection("bills", { indexes: { issued: ISSUED } });
  await bills.update("k0", (bill) => ({ ...bill, status: "late", cents: 7 }));

  const report = { where: { tenant: "a", status: "late" }, sum: ["cents"] };
  expect(await bills.indexes()).toMatchObject([{ include: ["cents", "status"], state: "ready" }]);
  expect([(await bills.explain(report)).readsRecords, await bills.totals(report)]).toEqual([
    false,
    [{ group: [], count: 1, sum: { cents: 7 } }],
  ]);
});

test("a record that has expired is in no query, and a migration keeps the included values", async () => {
  const issued = { ...ISSUED, include: ["cents"] };
  const { db, bills } = await stageOf(issued);
  await bills.batch([
    { key: "brief", value: { tenant: "a", at: 1, cents: 5 }, expiresMs: 1 },
    { key: "draft", value: { tenant: "a" }, expiresMs: 1 },
  ]);
  await expect.poll(() => bills.has("draft")).toBe(false);

  const migrations = [{ name: "double", change: (bill: Value) => ({ ...bill, cents: 2 * bill.cents }) }];
  const migrated = await db.collection("bills", { indexes: { issued }, migrations });

  expect(await migrated.totals({ where: { tenant: "a" }, sum: ["cents"] })).toEqual([
    { group: [], count: 3, sum: { cents: 120 } },
  ]);
});

describe.each<[string, Value]>([
  ["a plain index", ISSUED],
  ["included fields", { ...ISSUED, include: ["cents"] }],
  ["no fitting index", { fields: ["other"] }],
])("with %s, a transaction that has read a query", (_, issued) => {
  const where = { tenant: "a", cents: is.within({ from: 20 }) };
  const QUERIES: Record<string, (bills: Value) => Promise<unknown>> = {
    count: (bills) => bills.count({ where }),
    totals: (bills) => bills.totals({ where, sum: ["cents"] }),
    page: async (bills) => (await bills.page({ where, orderBy: ["at"], limit: 2 })).items,
    scan: (bills) => all(bills.scan({ where, orderBy: ["cents"] })),
  };
  const WRITES: Record<string, (bills: Value) => Promise<unknown>> = {
    "a new match": (bills) => bills.put("new", { tenant: "a", at: 1, cents: 99 }),
    "a new match that the index leaves out": (bills) => bills.put("new", { tenant: "a", cents: 99 }),
    "a record that begins to match": (bills) => bills.put("k0", { tenant: "a", at: 0, cents: 99 }),
    "a record that ceases to match": (bills) => bills.put("k2", { tenant: "a", at: 2, cents: 1 }),
    "a deletion": (bills) => bills.delete("k2"),
  };

  test.for(Object.entries(WRITES))("conflicts with %s", async ([, write]) => {
    const folder = await newFolder();
    const { db, bills } = await stageOf(issued, 6, folder);
    const other = await db.collection("bills", { independent: true });
    const before = await all(bills.scan());

    for (const [name, ask] of Object.entries(QUERIES)) {
      await bills.batch([{ key: "new" }, ...before]);
      const first = await ask(bills);
      let runsCount = 0;
      await db.transaction(async (own) => {
        own.put("result", await ask(own.in(bills)));
        if ((runsCount += 1) === 1) await write(other);
      });

      expect([name, await db.get("result")]).toEqual([name, await ask(bills)]);
      expect(await db.get("result")).not.toEqual(first);
    }
  });
});

test("a query in a transaction sees a record that still waits for its unique value", async () => {
  const db = await openHere(":memory:");
  const seats = await db.collection<Value>("seats", {
    indexes: { seat: { fields: ["seat"], unique: true } },
  });
  await seats.batch([1, 2].map((seat) => ({ key: `p${seat}`, value: { seat } })));

  const during = await db.transaction(async (own) => {
    await own.in(seats).put("p1", { seat: 2 });
    const keys = await all(own.in(seats).keys({ where: { seat: 2 } }));
    await own.in(seats).put("p2", { seat: 1 });
    return keys;
  });

  expect(during).toEqual(["p1", "p2"]);
});

test("a long query obeys its signal, and a scan shows the moment at which it began", async () => {
  const { bills } = await stageOf(ISSUED, 2000);
  const aborter = new AbortController();
  const filter = (): boolean => (aborter.abort(), true);

  await expect(bills.totals({ filter, signal: aborter.signal })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
  });

  let count = 0;
  for await (const { value } of bills.scan({ where: { tenant: "a" }, orderBy: ["at"] })) {
    if (count === 0) await bills.deleteRange({ where: { at: is.within({ from: 500 }) } });
    expect(value.at).toBe(2 * count);
    count += 1;
  }
  expect([count, await bills.count()]).toEqual([1000, 500]);
});
