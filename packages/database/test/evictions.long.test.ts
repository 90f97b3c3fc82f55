/* The same handle goes on after the others have given its process up. */
import { keepDefaultTimes } from "@holdfast/workplace";
import { expect, test } from "vitest";
import { evictable } from "./stage.ts";

test("reads, writes and transactions go on", async () => {
  const { db, evict } = await evictable();
  const other = await db.dataset("other");
  await db.put("a", 1);

  await evict();

  expect(await db.get("a")).toBe(1);
  await db.transaction((transaction) => {
    transaction.put("a", 2);
    try {
      transaction.in(other).put("b", 2);
    } catch {
      // A careless body must not commit half of its writes.
    }
  });
  expect([await db.get("a"), await other.get("b")]).toEqual([2, 2]);
});

test("pooled ids are not given again", async () => {
  const { db, server, evict } = await evictable();
  const main = await server.dataset();
  const take = (): Promise<bigint[]> =>
    Promise.all([db, main, db, main].map((items) => items.allocateIds(1, { pooled: true })));
  const before = await take();

  await evict();
  await db.put("a", 1);

  expect(new Set([...before, ...(await take()), await db.allocateIds(1)]).size).toBe(9);
  expect((await main.info()).nextId).toBe(3n * 1024n + 2n);
});

test("a watch goes on from its position", async () => {
  const { db, server, evict } = await evictable();
  const main = await server.dataset();
  await using watcher = db.watch();
  await watcher.ready;
  await main.put("a", "1");
  expect((await watcher.next()).value).toMatchObject({ key: "a", value: 1 });
  await main.put("b", "2");

  await evict();
  await main.put("c", "3");

  expect([(await watcher.next()).value, (await watcher.next()).value]).toMatchObject([
    { key: "b" },
    { key: "c" },
  ]);
});

test("a held lock is lost, and a wait for one goes on", async () => {
  keepDefaultTimes();
  const { db, server, evict } = await evictable();
  const blocker = await server.lock("wanted");
  const held = await db.lock("held");
  const waiting = db.lock("wanted");

  await evict();
  await blocker.release();

  expect([(await waiting).isHeld, held.signal.aborted]).toEqual([true, true]);
});

test("a leader campaigns again", async () => {
  keepDefaultTimes();
  const { db, evict } = await evictable();
  const tokens: string[] = [];

  await db.leader("cron", async (lock) => {
    tokens.push(lock.token);
    if (tokens.length > 1) return;
    await evict();
    await db.get("anything");
    lock.signal.throwIfAborted();
  });

  expect(tokens).toHaveLength(2);
  expect(tokens.toSorted()).toEqual(tokens);
});

test("an event tells when to write ephemeral items again", async () => {
  const { db, evict } = await evictable();
  await db.put("online", true, { ephemeral: true });
  const rejoined = new Promise<void>((resolve) => db.once("rejoined", resolve));

  await evict();
  await rejoined;

  expect(await db.has("online")).toBe(false);
  await db.put("online", true, { ephemeral: true });
  expect(await db.has("online")).toBe(true);
});

test("destroying what does not exist is refused also when the call meets an eviction", async () => {
  const { db, server } = await evictable();
  const { rid = 0n } = (await server.status()).members.find(({ name }) => name === "evictable") ?? {};
  const state = { isBack: false };
  db.once("rejoined", () => void (state.isBack = true));
  const refusals = async (destroy: () => Promise<void>): Promise<unknown[]> => {
    const codes = new Set<unknown>();
    while (!state.isBack) codes.add(await destroy().catch(({ code }: { code: string }) => code));
    return [...codes];
  };

  const [datasets, snapshots] = await Promise.all([
    refusals(() => db.destroyDataset("missing")),
    refusals(() => db.destroySnapshot("missing")),
    server.fence(rid, { force: true, operator: "test" }),
  ]);

  expect([datasets, snapshots]).toEqual([
    ["ERR_HOLDFAST_DATASET_UNKNOWN"],
    ["ERR_HOLDFAST_SNAPSHOT_UNKNOWN"],
  ]);
});
