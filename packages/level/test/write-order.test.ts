/*
 * Changes take effect in the order of their calls, awaited or not. `SEED=7` runs other random calls.
 */
import { EventEmitter, once } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { Dataset } from "@holdfast/datasets";
import { expect, test, vi } from "vitest";
// Without patient times: each database gets an open volume or dataset, which has them.
import { HoldfastLevel } from "../src/index.ts";
import { closing, newVolume, puts } from "./rig.ts";

const SEED = Number(process.env["SEED"] ?? 1);
const KEYS = "abcdefgh".split("");

async function newLevel(): Promise<HoldfastLevel> {
  const db = closing(new HoldfastLevel((await newVolume()).volume));
  await db.open();
  return db;
}

test("a put that is called after a clear stays, in whichever step of the clear its key lies", async () => {
  const db = await newLevel();
  await db.batch(puts(9000, "old"));

  await Promise.all([db.clear(), db.put("k000000", "new"), db.put("k008999", "new"), db.put("z", "new")]);

  expect(await db.keys().all()).toEqual(["k000000", "k008999", "z"]);
});

test("a put that is called before a clear is deleted", async () => {
  const db = await newLevel();

  await Promise.all([db.put("a", "1"), db.put("b", "2"), db.clear()]);

  expect(await db.keys().all()).toEqual([]);
});

test("two clears with a limit delete different keys", async () => {
  const db = await newLevel();
  await db.batch(puts(3, "old"));

  await Promise.all([db.clear({ limit: 1 }), db.clear({ limit: 1 })]);

  expect(await db.keys().all()).toEqual(["k000002"]);
});

test("calls keep their order while the database opens, and closing waits for all of them", async () => {
  const { volume } = await newVolume();
  const db = closing(new HoldfastLevel(volume));
  const early = [db.put("a", "1"), db.clear(), db.put("b", "2"), db.put("c", "3")];
  await db.open();

  await Promise.all([...early, db.clear({ gte: "c" }), db.put("d", "4"), db.close()]);

  await db.open();
  expect(await db.keys().all()).toEqual(["b", "d"]);
});

test("a clear that fails lets the calls behind it go on", async () => {
  const dataset = await (await newVolume()).volume.dataset();
  const db = closing(new HoldfastLevel(dataset));
  await db.open();
  const failure = new Error("the device is gone");
  using _pages = vi
    .spyOn(Dataset.prototype, "pages")
    .mockReturnValue(Object({ next: () => Promise.reject(failure) }));

  const [cleared, written] = await Promise.allSettled([db.clear(), db.put("a", "1")]);

  expect([cleared, written]).toMatchObject([{ reason: failure }, { status: "fulfilled" }]);
});

test("the clear of a sublevel does not delay writes to another one", async () => {
  const dataset = await (await newVolume()).volume.dataset();
  const db = closing(new HoldfastLevel(dataset));
  const [cache, people] = [db.sublevel("cache"), db.sublevel("people")];
  await Promise.all([cache.put("a", "1"), people.open()]);
  const gate = new EventEmitter();
  const mayRead = once(gate, "open");
  const pages = Reflect.get(Dataset.prototype, "pages");
  using delayed = vi.spyOn(Dataset.prototype, "pages").mockImplementation(async function* (
    this: Dataset,
    ...call
  ) {
    await mayRead;
    yield* pages.apply(this, call);
  });

  const cleared = cache.clear();
  await people.put("ada", "1815");
  gate.emit("open");
  await cleared;

  expect(delayed).toHaveBeenCalled();
  expect(await db.keys().all()).toEqual(["!people!ada"]);
});

async function play(): Promise<void> {
  let seed = SEED;
  const below = (count: number): number => (seed = (seed * 48_271) % 0x7fff_ffff) % count;
  const anyKey = (): string => KEYS[below(KEYS.length)] ?? "";
  const db = await newLevel();
  const model = new Map<string, string>();
  const sorted = (): [string, string][] => [...model].toSorted(([left], [right]) => (left < right ? -1 : 1));

  function clear(): Promise<void> {
    const [gte = "", lte = ""] = [anyKey(), anyKey()].toSorted();
    const [limit, reverse] = [below(2) === 0 ? Infinity : 1 + below(2), below(2) === 0];
    const keys = sorted().flatMap(([key]) => (key >= gte && key <= lte ? key : []));
    for (const key of (reverse ? keys.toReversed() : keys).slice(0, limit)) model.delete(key);
    return db.clear({ gte, lte, limit, reverse });
  }

  function write(): Promise<void> {
    const [gone, key, value] = [anyKey(), anyKey(), String(seed)];
    model.delete(gone);
    model.set(key, value);
    return db.batch().del(gone).put(key, value).write();
  }

  for (let round = 0; round < 60; round += 1) {
    const calls: Promise<void>[] = [];
    while (calls.length < 10) {
      calls.push(below(4) === 0 ? clear() : write());
      if (below(3) === 0) await nextTurn();
    }
    await Promise.all(calls);
    expect(await db.iterator().all(), "not the order of the calls").toEqual(sorted());
  }
}

test(`random writes and clears that overlap take effect in their order (seed ${SEED})`, async () => {
  await expect(play()).resolves.toBeUndefined();
});

test("reads, iterators and snapshots see the earlier writes that were not awaited, and no later one", async () => {
  const db = await newLevel();

  const before = [db.put("a", "1"), db.put("b", "1")];
  const snapshot = db.snapshot();
  const reads = Promise.all([db.get("a"), db.getMany(["a", "b"]), db.has("b"), db.values().all()]);
  await Promise.all([...before, db.put("a", "2"), db.del("b")]);

  expect(await reads).toEqual(["1", ["1", "1"], true, ["1", "1"]]);
  expect(await db.values({ snapshot }).all()).toEqual(["1", "1"]);
  await snapshot.close();
});
