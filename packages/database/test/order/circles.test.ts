/*
 * A transaction's body calls a helper that uses the database, while other requests of the thread write the keys that it has read. Each run
 * meets such a write, so only a run that has its turn can commit.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import type { Items, Transaction } from "../../src/index.ts";
import { createKeyv } from "../adapters.ts";
import { all, evictable, openHere } from "../stage.ts";
import { outsideRequests } from "./outside-requests.ts";

type Call = (db: Items) => Promise<unknown>;

/** Runs `request` outside the body each time that the result is called. */
function requests(request: () => Promise<unknown>): () => Promise<void> {
  const { arrive, end } = outsideRequests(request);
  onTestFinished(end);
  return arrive;
}

let count = 0;

const deliver: Call = (db) => Promise.all([db.put("stock", (count += 1)), db.put("status", count)]);

function sell(db: Items, arrive: () => Promise<void>, helper: () => Promise<unknown>): Promise<string> {
  return db.transaction(async (own) => {
    const stock = Number((await own.get("stock")) ?? 0);
    await arrive();
    await helper();
    own.put("stock", stock - 1);
    return "sold";
  });
}

const HELPERS: readonly (readonly [string, Call])[] = [
  ["get", (db) => db.get("stock")],
  ["has", (db) => db.has("stock")],
  ["getMany", (db) => db.getMany(["stock", "status"])],
  ["lifetime", (db) => db.lifetime("stock")],
  ["count", (db) => db.count()],
  ["scan", (db) => all(db.scan())],
  ["page", (db) => db.page({ limit: 5 })],
  ["a transaction that reads", (db) => db.transaction((inner) => inner.get("stock"))],
  ["snapshot", (db) => db.snapshot(`s${(count += 1)}`)],
  ["a put of another key", (db) => db.put("status", "selling")],
  ["a batch of other keys", (db) => db.batch([{ key: "status", value: 0 }, { key: "log" }])],
  ["an increment of another key", (db) => db.increment("status")],
  ["a compareAndSet of another key", (db) => db.compareAndSet("status", -1, 0)],
  ["a deleteRange of other keys", (db) => db.deleteRange({ prefix: "status" })],
  [
    "a transaction that copies its key",
    (db) => db.transaction(async (inner) => inner.put("status", (await inner.get("stock")) ?? 0)),
  ],
];

test.each(HELPERS)("a contended transaction commits although its body calls %s", async (_name, helper) => {
  const db = await openHere(":memory:", { independent: true });

  const sold = sell(
    db,
    requests(() => deliver(db)),
    () => helper(db),
  );

  expect(await sold).toBe("sold");
});

test.each(HELPERS)(
  "it commits although other writes reach the server before it calls %s",
  async (_name, helper) => {
    const db = await openHere(":memory:", { independent: true });
    const arrive = requests(() => deliver(db));

    const sold = sell(db, arrive, () => sleep(20).then(() => helper(db)));

    expect(await sold).toBe("sold");
  },
);

test("it commits although its body adds a job, while a transaction that adds one waits for it", async () => {
  const db = await openHere(":memory:", { independent: true });
  const queue = await db.queue("mails", { independent: true });
  const arrive = requests(() =>
    db.transaction(async (own) => {
      await own.increment("stock");
      await own.in(queue).add("delivered");
    }),
  );

  const sold = sell(db, arrive, () => sleep(20).then(() => queue.add("selling")));

  expect(await sold).toBe("sold");
});

test.each<[string, Call]>([
  ["increments", (db) => db.increment("stock")],
  ["batches", (db) => db.batch(["stock", "status"].map((key) => ({ key, value: (count += 1) })))],
  ["renews", (db) => Promise.all([db.increment("stock"), db.setLifetime("stock", { expiresMs: 1e6 })])],
])("it commits through another member's server while a request %s its key", async (_name, request) => {
  const db = await (await evictable()).db.dataset("main", { independent: true });
  const helper = (): Promise<unknown> => Promise.all([db.getMany(["stock", "status"]), db.put("log", 1)]);

  const sold = sell(
    db,
    requests(() => request(db)),
    helper,
  );

  expect(await sold).toBe("sold");
});

test("more transactions than a member has slots commit although their bodies write a log", async () => {
  const db = await (await evictable()).db.dataset("main", { independent: true });
  const sale = async (own: Transaction, number: number): Promise<void> => {
    const stock = Number((await own.get("stock")) ?? 0);
    await db.put(`stats/${number}`, stock);
    own.put("stock", stock - 1);
  };
  // Contention with the server's own member makes it serve the range.
  await sell(
    db,
    requests(() => db.increment("stock")),
    () => db.get("stock"),
  );
  await db.put("stock", 100);

  await Promise.all(Array.from({ length: 70 }, (_, number) => db.transaction((own) => sale(own, number))));

  expect(await db.get("stock")).toBe(30);
});

test("a transaction that has read a range commits although its body writes a key next to it", async () => {
  const db = await openHere(":memory:", { independent: true });
  const arrive = requests(() => db.put(`seat/${(count += 1)}`, "taken"));

  const booked = db.transaction(async (own) => {
    const takenCount = await own.count({ prefix: "seat/" });
    await arrive();
    await db.put("stats", takenCount);
    own.put("seat/last", takenCount);
    return "booked";
  });

  expect(await booked).toBe("booked");
});

test("a transaction in a dataset with a limit commits although its body uses that dataset and an adapter", async () => {
  const db = await openHere(":memory:", { independent: true });
  const [items, cache] = [
    await db.dataset<number>("limited", { limitBytes: 1 << 20, independent: true }),
    createKeyv(db, { limitBytes: 1 << 20 }),
  ];
  const arrive = requests(() => Promise.all([items.increment("stock"), cache.set("price", count)]));

  const sold = items.transaction(async (own) => {
    const stock = (await own.get("stock")) ?? 0;
    await arrive();
    await Promise.all([items.put(`log/${(count += 1)}`, stock), items.usage(), cache.get("price")]);
    own.put("stock", stock - 1);
    return "sold";
  });

  expect(await sold).toBe("sold");
});

test("in each run the calls of a body keep their order, also with the calls after it", async () => {
  const db = await openHere(":memory:", { independent: true });
  const [written, seen] = [[] as unknown[], [] as unknown[]];
  const helper = async (): Promise<void> => {
    written.push((count += 1));
    const value = count;
    const calls = [db.put("log", 0), db.put("log", value), db.get("log"), db.delete("log"), db.has("log")];
    seen.push(await calls[2]);
    expect(await calls[4]).toBe(false);
    void db.put("log", "last");
  };

  await sell(
    db,
    requests(() => db.increment("stock")),
    helper,
  );

  expect(await db.get("log")).toBe("last");
  expect(seen).toEqual(written);
  expect(seen.length).toBeGreaterThan(1);
});

test("a read outside the body still sees the write that waits for the transaction", async () => {
  const db = await openHere(":memory:", { independent: true });
  const pairs: Promise<unknown[]>[] = [];
  const arrive = requests(async () => pairs.push(Promise.all([db.increment("stock"), db.get("stock")])));

  await sell(db, arrive, () => db.get("stock"));

  for (const [sum, read] of await Promise.all(pairs)) expect(read).toBe(sum);
});
