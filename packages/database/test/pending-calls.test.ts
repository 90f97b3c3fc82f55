/* What each call counts among the pending ones, under a small limit. `pending-calls.long.test.ts` has the real limit, in a real heap. */
import { pendingCalls } from "@holdfast/memory-budget";
import { expect, onTestFinished, test } from "vitest";
import type { Database, Transaction } from "../src/index.ts";
import { evictable, openHere } from "./stage.ts";

const LIMIT = 240;
const FULL = { code: "ERR_HOLDFAST_COMMIT_QUEUE_FULL", facts: { callsMax: LIMIT } };
const TOO_LARGE = { code: "ERR_HOLDFAST_TRANSACTION_TOO_LARGE", facts: { callsMax: LIMIT } };

type Call = (key: string) => Promise<unknown>;

const keysOf = (length: number): string[] => Array.from({ length }, (_, index) => `row/${index}`);

/** The first put of a dataset records its encoding, and that counts as a call too. */
async function settledDatabase(): Promise<Database> {
  const db = await openHere(":memory:");
  await db.put("first", 1);
  await db.delete("first");
  return db;
}

/** Lowers the limit for one test, and leaves out the calls that earlier tests of this process have abandoned. */
function lowerLimit(): void {
  const { limit, weight } = pendingCalls;
  Object.assign(pendingCalls, { limit: LIMIT, weight: 0 });
  onTestFinished(() => void Object.assign(pendingCalls, { limit, weight: weight + pendingCalls.weight }));
}

/** Makes more calls at once than the limit allows, and counts those that succeed. */
async function acceptedOf(call: Call): Promise<number> {
  const outcomes = await Promise.allSettled(keysOf(2 * LIMIT).map(call));
  const refused = outcomes.filter(({ status }) => status === "rejected");
  for (const outcome of refused) expect(outcome).toMatchObject({ reason: FULL });
  return outcomes.length - refused.length;
}

/** A read counts only while it waits, as it does behind a write of all keys. That write counts as 4. */
function behindWrite(db: Database, read: Call): Call {
  return (key) => {
    if (key === "row/0") void db.deleteRange({ prefix: "row/" });
    return read(key);
  };
}

// oxfmt-ignore
test.for<readonly [calls: string, count: number, make: (db: Database) => Call | Promise<Call>]>([
  ["deletions", LIMIT, (db) => (key) => db.delete(key)],
  ["puts of 1 KiB", LIMIT / 2, (db) => (key) => db.put(key, "x".repeat(1022))],
  ["puts of 4 KiB", LIMIT, (db) => (key) => db.put(key, "x".repeat(4096))],
  ["increments of one key", LIMIT - 3, (db) => () => db.increment("visits")],
  ["increments of different keys", LIMIT / 4, (db) => (key) => db.increment(key)],
  ["deletions with a signal", LIMIT / 4, (db) => (key) => db.delete(key, { signal: new AbortController().signal })],
  ["batches of ten deletions", LIMIT / 10, (db) => (key) => db.batch(keysOf(10).map((part) => ({ key: key + part })))],
  ["gets", (LIMIT - 4) / 2, (db) => behindWrite(db, (key) => db.get(key))],
  ["calls of getMany with five keys", (LIMIT - 4) / 4, (db) => behindWrite(db, (key) => db.getMany(keysOf(5).map((part) => key + part)))],
  ["allocations of ids", LIMIT / 4, (db) => () => db.allocateIds(1)],
  ["transactions", LIMIT / 12, (db) => () => db.transaction(() => {})],
  ["jobs", LIMIT / 2, (db) => db.queue("mail").then((mail) => () => mail.add(1))],
  ["puts of records", LIMIT / 4, (db) => db.collection("posts").then((posts) => (key) => posts.put(key, {}))],
  ["updates of records", LIMIT / 12, (db) => db.collection("posts").then((posts) => (key) => posts.update(key, () => ({})))],
  ["puts of objects", LIMIT / 12, (db) => db.objects("files").then((files) => (key) => files.put(key, "a"))],
])("%s: the limit takes %i at once, and as many again afterwards", async ([, count, make]) => {
  const db = await settledDatabase();
  const [first, second] = [await make(db), await make(db)];
  lowerLimit();

  expect([await acceptedOf(first), await acceptedOf(second)]).toEqual([count, count]);
});

test("all databases of a thread share the limit, and a close is not refused", async () => {
  const [one, other] = [await settledDatabase(), await settledDatabase()];
  lowerLimit();

  const deletions = keysOf(LIMIT).map((key) => one.delete(key));
  const [refused, closed] = [other.put("a", 1), one.close()];

  await expect(refused).rejects.toMatchObject({ ...FULL, call: "put" });
  await Promise.all([...deletions, closed]);
  expect(await other.has("a")).toBe(false);
});

test("transactions of a few keys that were accepted are not refused halfway", async () => {
  const db = await settledDatabase();
  lowerLimit();

  const acceptedCount = await acceptedOf((key) =>
    db.transaction(async (tx) => {
      await Promise.resolve();
      for (const part of keysOf(8)) tx.put(`${key}/${part}`, 1);
    }),
  );

  expect([acceptedCount, await db.count()]).toEqual([LIMIT / 12, (8 * LIMIT) / 12]);
});

test("transactions that grow beyond the limit together are refused whole, and some commit", async () => {
  const db = await settledDatabase();
  lowerLimit();

  const outcomes = await Promise.allSettled(
    keysOf(10).map((key) =>
      db.transaction(async (tx) => {
        await Promise.resolve();
        for (const part of keysOf(100)) tx.put(`${key}/${part}`, 1);
      }),
    ),
  );

  const refused = outcomes.filter(({ status }) => status === "rejected");
  expect(refused).toMatchObject(Array.from({ length: 7 }, () => ({ reason: FULL })));
  expect(await db.count()).toBe(300);
});

test("a transaction counts a key once, however often it uses it", async () => {
  const db = await settledDatabase();
  lowerLimit();

  await db.transaction(async (tx) => {
    for (const _ of keysOf(5 * LIMIT)) await tx.increment("sum");
  });

  expect(await db.get("sum")).toBe(5 * LIMIT);
});

type Part = (db: Database) => Promise<(tx: Transaction, key: string) => unknown>;

// oxfmt-ignore
test.for<readonly [calls: string, make: Part]>([
  ["puts", async () => (tx, key) => tx.put(key, 1)],
  ["increments", async () => (tx, key) => tx.increment(key)],
  ["records", (db) => db.collection("posts").then((posts) => (tx, key) => tx.in(posts).put(key, {}))],
  ["jobs", (db) => db.queue("mail").then((mail) => (tx) => tx.in(mail).add(1))],
])("a transaction with too many %s fails, although it catches their errors", async ([, make]) => {
  const db = await settledDatabase();
  const call = await make(db);
  lowerLimit();

  const outcome = db.transaction(async (tx) => {
    tx.put("first", 1);
    await Promise.allSettled(keysOf(3 * LIMIT).map(async (key) => await call(tx, key)));
  });

  await expect(outcome).rejects.toMatchObject(TOO_LARGE);
  expect([await db.count(), await acceptedOf((key) => db.delete(key))]).toEqual([0, LIMIT]);
});

test("the entries of an index count, and a record with too many fails no write beside it", async () => {
  const db = await settledDatabase();
  const posts = await db.collection("posts", {
    indexes: { tag: { fields: [{ path: "tags", each: true }] } },
  });
  lowerLimit();

  const outcomes = await Promise.allSettled(
    [1, 3 * LIMIT, 2].map((count) => posts.put(`post/${count}`, { tags: keysOf(count) })),
  );

  expect(outcomes).toMatchObject([{ status: "fulfilled" }, { reason: TOO_LARGE }, { status: "fulfilled" }]);
});

test("an index is built over more entries than the limit", async () => {
  const db = await settledDatabase();
  await (
    await db.collection("posts")
  ).batch(keysOf(100).map((key) => ({ key, value: { tags: keysOf(20) } })));
  lowerLimit();

  const posts = await db.collection("posts", {
    indexes: { tag: { fields: [{ path: "tags", each: true }] } },
  });

  expect(await posts.by("tag").count()).toBe(2000);
});

test("a flood of other calls does not stop a migration halfway", async () => {
  const db = await settledDatabase();
  await (await db.collection("posts")).batch(keysOf(100).map((key) => ({ key, value: {} })));
  const [begun, flooded] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const change = async () => (begun.resolve(), await flooded.promise, { isNew: true });
  lowerLimit();

  const migrated = db.collection("posts", { migrations: [{ name: "mark", change }] });
  await begun.promise;
  pendingCalls.weight += LIMIT;
  flooded.resolve();
  const posts = await migrated.finally(() => (pendingCalls.weight -= LIMIT));

  expect(await posts.getMany(keysOf(100))).toEqual(keysOf(100).map(() => ({ isNew: true })));
});

test("deleteRange does not stop halfway at records with many entries of an index", async () => {
  const db = await settledDatabase();
  const posts = await db.collection("posts", {
    indexes: { tag: { fields: [{ path: "tags", each: true }] } },
  });
  await posts.batch(keysOf(100).map((key) => ({ key, value: { tags: keysOf(20) } })));
  lowerLimit();

  expect([await posts.deleteRange({ prefix: "row/" }), await posts.by("tag").count()]).toEqual([100, 0]);
});

test("transactions that fail, conflict, are cancelled or lose their membership leave the limit as it was", async () => {
  const { db, evict } = await evictable();
  const [stop, late] = [new AbortController(), Promise.withResolvers<void>()];
  const fill = (tx: Transaction): void => keysOf(20).forEach((key) => tx.put(key, 1));
  let runsCount = 0;
  lowerLimit();

  await expect(db.transaction((tx) => (fill(tx), Promise.reject(new Error("own"))))).rejects.toThrow("own");
  await Promise.all(keysOf(4).map(() => db.transaction(async (tx) => (fill(tx), await tx.increment("sum")))));
  const cancelled = db.transaction(async (tx) => (fill(tx), stop.abort(), await late.promise, fill(tx)), {
    signal: stop.signal,
  });
  await expect(cancelled).rejects.toMatchObject({ code: "ERR_HOLDFAST_CANCELLED" });
  late.resolve();
  await db.transaction(async (tx) => (fill(tx), (runsCount += 1) === 1 && (await evict())));

  expect(await acceptedOf((key) => db.delete(key))).toBe(LIMIT);
});
