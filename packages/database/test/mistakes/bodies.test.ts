import { createReadStream } from "node:fs";
import { Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { KeyvHoldfast } from "../adapters.ts";
import type { Database } from "../../src/index.ts";
import { all, openHere } from "../stage.ts";

const REFUSED = { name: "TypeError", code: "mistake.transaction" };
const newDatabase = (): Promise<Database> => openHere(":memory:");

test.each<[string, (db: Database) => unknown]>([
  ["get", (db) => db.get("a")],
  ["getMany", (db) => db.getMany(["a"])],
  ["has", (db) => db.has("a")],
  ["lifetime", (db) => db.lifetime("a")],
  ["scan", (db) => all(db.scan())],
  ["keys", (db) => all(db.keys())],
  ["page", (db) => db.page({ limit: 1 })],
  ["count", (db) => db.count()],
  ["put", (db) => db.put("a", 2)],
  ["delete", (db) => db.delete("a")],
  ["batch", (db) => db.batch([{ key: "a" }])],
  ["compareAndSet", (db) => db.compareAndSet("a", 1, 2)],
  ["increment", (db) => db.increment("a")],
  ["setLifetime", (db) => db.setLifetime("a", { expiresMs: 1 })],
  ["deleteRange", (db) => db.deleteRange({ prefix: "" })],
  ["a second transaction", (db) => db.transaction((tx) => tx.put("a", 2))],
  ["a put that is not awaited", (db) => void db.put("a", 2)],
  ["a put whose error is caught", (db) => Promise.allSettled([db.put("a", 2)])],
  ["a put in a dataset", async (db) => await (await db.dataset("other")).put("a", 2)],
  [
    "a put within a transaction of another database",
    async (db) => await (await newDatabase()).transaction(() => db.put("a", 2)),
  ],
  ["a put in a timer", (db) => new Promise((resolve) => setTimeout(() => resolve(db.put("a", 2))))],
  ["a put in a tick", (db) => new Promise((resolve) => process.nextTick(() => resolve(db.put("a", 2))))],
  [
    "a put in the callback of a stream",
    (db) =>
      pipeline(
        createReadStream(import.meta.filename),
        new Writable({ write: (_chunk, _encoding, done) => void db.put("a", 2).then(() => done(), done) }),
      ),
  ],
  ["a new job", async (db) => await (await db.queue("mail")).add(1)],
  ["the removal of a job", async (db) => await (await db.queue("mail")).remove("job")],
])("%s does not silently bypass its transaction, even at the first run", async (_name, call) => {
  const db = await newDatabase();
  await db.put("a", 1);

  const outcome = db.transaction(async (tx) => {
    tx.put("b", 1);
    await nextTurn();
    await call(db);
  });

  await expect(outcome).rejects.toMatchObject(REFUSED);
  expect(await all(db.scan())).toEqual([{ key: "a", value: 1 }]);
});

test("a refused body does not succeed in a crowd, or by being repeated", async () => {
  const db = await newDatabase();
  const crowd = () =>
    Array.from({ length: 64 }, () => db.transaction(() => nextTurn().then(() => db.increment("a"))));

  await Promise.allSettled(crowd());
  await Promise.allSettled(crowd());

  expect(await db.get("a")).toBeUndefined();
});

test("a branch that a body first takes after many runs is refused too, and leaves nothing behind", async () => {
  const db = await newDatabase();
  const run = (isRare: boolean) =>
    db.transaction(async () => {
      await nextTurn();
      if (isRare) await db.put("a", 1);
    });
  for (let count = 0; count < 100; count += 1) await run(false);

  await expect(run(true)).rejects.toMatchObject(REFUSED);
  expect(await db.get("a")).toBeUndefined();
});

test("a pool that a function has started calls back freely once it has ended, also while another one runs", async () => {
  const db = await newDatabase();
  const callbacks: (() => void)[] = [];
  let pool: NodeJS.Timeout | undefined;
  onTestFinished(() => clearInterval(pool));
  const inPool = (work: () => unknown) =>
    new Promise((resolve) => {
      pool ??= setInterval(() => callbacks.shift()?.(), 1);
      callbacks.push(() => resolve(work()));
    });

  await expect(db.transaction(() => inPool(() => Promise.reject(new Error("no"))))).rejects.toThrow("no");
  await inPool(() => db.increment("calls"));
  const ofRequest = inPool(() => db.transaction((tx) => tx.increment("calls")));
  await db.transaction(() => ofRequest);

  expect(await db.get("calls")).toBe(2);
});

test("requests, workers, leaders, adapters and other databases are not taken for the body", async () => {
  const [db, other] = [await newDatabase(), await newDatabase()];
  const [mail, cache] = [await db.queue("mail"), new KeyvHoldfast(db)];
  await mail.add(1);
  const [begun, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const request = begun.promise.then(() => db.transaction((tx) => tx.put("request", 1)));

  const { later } = await db.transaction(async () => {
    begun.resolve();
    await request;
    await new Promise((resolve) => mail.work(() => resolve(db.put("job", 1))));
    await db.leader("one", () => db.put("leader", 1));
    await Promise.all([
      other.transaction((tx) => tx.put("a", 1)),
      other.get("a"),
      cache.set("a", "1"),
      db.allocateIds(1),
    ]);
    return { later: ended.promise.then(() => db.put("later", 1)) };
  });
  await db.transaction(async () => {
    ended.resolve();
    await later;
  });

  expect(await all(db.keys())).toEqual(["job", "later", "leader", "request"]);
});
