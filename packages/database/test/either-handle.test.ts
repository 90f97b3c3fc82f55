import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, expectTypeOf, test } from "vitest";
import type { Database, Items, ItemsHandle, PastItems, Transaction } from "../src/index.ts";
import { JoinedFunctions } from "../src/transactions/joined-functions.ts";
import { all, openHere } from "./stage.ts";

const newDatabase = (): Promise<Database<number>> => openHere<number>(":memory:");

const charge = (handle: ItemsHandle<number>): Promise<void> =>
  handle.transaction(async (tx) => {
    const before = (await tx.get("charges")) ?? 0;
    await nextTurn();
    tx.put("charges", before + 1);
  });

test("one type takes a database, a dataset or a transaction", () => {
  expectTypeOf<Database<number>>().toExtend<ItemsHandle<number>>();
  expectTypeOf<Items<number>>().toExtend<ItemsHandle<number>>();
  expectTypeOf<Transaction<number>>().toExtend<ItemsHandle<number>>();
  expectTypeOf<Items<string>>().not.toExtend<ItemsHandle<number>>();
  expectTypeOf<PastItems<number>>().not.toExtend<ItemsHandle<number>>();
  expectTypeOf<ReturnType<ItemsHandle<number>["get"]>>().toEqualTypeOf<Promise<number | undefined>>();
});

test("ten purchases at once are charged ten times", async () => {
  const db = await newDatabase();
  const buy = () => db.transaction((tx) => tx.increment("sold").then(() => charge(tx)));

  await Promise.all(Array.from({ length: 10 }, buy));

  expect(await db.getMany(["sold", "charges"])).toEqual([10, 10]);
});

test.each<[string, (tx: Transaction<number>) => unknown]>([
  ["at once", (tx) => Promise.all([charge(tx), charge(tx)])],
  ["while another runs", (tx) => Promise.all([charge(tx), nextTurn().then(() => charge(tx))])],
  ["without being awaited", (tx) => void [charge(tx), charge(tx)]],
  ["within a helper", (tx) => tx.transaction((inner) => Promise.all([charge(inner), charge(inner)]))],
  ["by the outer handle", (tx) => tx.transaction((inner) => charge(inner).then(() => charge(tx)))],
  [
    "by the outer handle at two levels",
    (tx) => tx.transaction((one) => one.transaction((two) => charge(two).then(() => charge(tx)))),
  ],
])("helpers that join %s lose no update", async (_name, chargeTwice) => {
  const db = await newDatabase();

  await db.transaction(chargeTwice);

  expect(await db.get("charges")).toBe(2);
});

test("half of a helper does not commit, and an error before its first write may be caught", async () => {
  const db = await newDatabase();
  const mail = await db.queue("mail");
  const buy = (begin: (tx: Transaction<number>) => unknown) =>
    db.transaction(async (tx) => {
      await tx.increment("sold");
      await Promise.allSettled([
        tx.transaction(async (inner) => {
          await begin(inner);
          throw new Error("declined");
        }),
      ]);
    });

  await expect(buy(charge)).rejects.toThrow("declined");
  await expect(buy((tx) => tx.in(mail).add(1))).rejects.toThrow("declined");
  await buy((tx) => tx.get("charges"));

  expect(await db.getMany(["sold", "charges"])).toEqual([1, undefined]);
});

test("a helper that waits for itself behind a callback fails instead of hanging", async () => {
  const outer = new JoinedFunctions({ turnMsMax: 1 });

  const stuck = outer.run(
    () => new Promise((resolve) => setImmediate(() => resolve(outer.run(() => nextTurn())))),
  );

  await expect(stuck).rejects.toThrow("use inner in place of tx");
});

test("an ended transaction cannot be joined", async () => {
  await expect(charge(await (await newDatabase()).transaction((tx) => tx))).rejects.toThrow("has ended");
});

test("keys decodes no value", async () => {
  const db = await openHere<string>(":memory:", {
    encoding: { encode: String, decode: () => expect.unreachable() },
  });
  await db.batch(["a", "b", "c"].map((key) => ({ key, value: key })));
  await db.snapshot("past");
  const list = (items: Pick<ItemsHandle, "keys">) => all(items.keys({ after: "a", reverse: true }));

  for (const keys of [await list(db), await list(db.at("past")), await db.transaction(list)])
    expect(keys).toEqual(["c", "b"]);
});
