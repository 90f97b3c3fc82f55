/* A body that writes through an independent handle what it has read. */
import { expect, test } from "vitest";
import type { Database } from "../../src/index.ts";
import { openHere } from "../stage.ts";

type Debit = (db: Database<number>, balance: number) => Promise<unknown>;

async function account(): Promise<Database<number>> {
  const db = await openHere<number>(":memory:", { independent: true });
  await db.put("balance", 1000);
  return db;
}

test.each<[string, Debit]>([
  ["put", (db, balance) => db.put("balance", balance - 10)],
  ["batch", (db, balance) => db.batch([{ key: "balance", value: balance - 10 }])],
  ["increment", (db) => db.increment("balance", -10)],
  ["compareAndSet", (db, balance) => db.compareAndSet("balance", balance, balance - 10)],
  ["a second transaction", (db, balance) => db.transaction((inner) => inner.put("balance", balance - 10))],
  ["a put whose error is caught", (db, balance) => Promise.allSettled([db.put("balance", balance - 10)])],
])("a debit by %s inside a transaction is not applied again and again", async (_name, debit) => {
  const db = await account();

  const paid = db.transaction(async (own) => {
    await debit(db, (await own.get("balance")) ?? 0);
    own.put("paid", 10);
  });

  await expect(paid).rejects.toThrow(TypeError);
  await expect(paid).rejects.toThrow("transaction.put(key, value)");
  expect(await db.getMany(["balance", "paid"])).toEqual([990, undefined]);
});

test("a debit that is not awaited is applied once", async () => {
  const db = await account();

  await Promise.allSettled([
    db.transaction(async (own) => {
      void db.put("balance", ((await own.get("balance")) ?? 0) - 10);
      own.put("paid", 10);
    }),
  ]);

  expect(await db.get("balance")).toBe(990);
});

test("a body may write through the database to a key that it has not read", async () => {
  const db = await account();

  await db.transaction(async (own) => {
    own.put("balance", ((await own.get("balance")) ?? 0) - 10);
    await db.put("log", 1);
  });

  expect(await db.getMany(["balance", "log"])).toEqual([990, 1]);
});

test("other calls of the thread that conflict with a body are not taken for its own", async () => {
  const db = await account();
  const deposits: (() => void)[] = [];
  const made = [1, 2].map(async () => {
    await new Promise<void>((resolve) => deposits.push(resolve));
    await db.increment("balance", 100);
  });
  let runCount = 0;

  await db.transaction(async (own) => {
    const balance = (await own.get("balance")) ?? 0;
    deposits.shift()?.();
    await made[runCount++];
    own.put("balance", balance - 10);
  });

  expect([await db.get("balance"), runCount]).toEqual([1190, 3]);
});
