import { SparseDevice } from "@holdfast/memory-ports";
import { type SegmentRef, SegmentWriter } from "@holdfast/segment";
import { expect, test } from "vitest";
import {
  CACHE_BYTES_MIN,
  datasetRange,
  OpenSegments,
  ReadCacheBudget,
  ReadCachePool,
} from "@holdfast/item-store/internal";
import { contents, DATASET, FSID, key, openMember, Server } from "./world.ts";

const KEYS = Array.from({ length: 600 }, (_, number) => key(`k${1000 + number}`));

/** 2.4 MB of items in segments. */
async function filled(): Promise<Server> {
  const server = new Server();
  const { store } = openMember(server, 11n, { halfBlocks: 1024 });
  await store.transact(KEYS.map((key, number) => ({ key, value: new Uint8Array(4000).fill(number) })));
  await store.flush();
  return server;
}

test("gets and scans of more than the cache holds stay within cacheBytes", async () => {
  const { store } = openMember(await filled(), 12n, { cacheBytes: CACHE_BYTES_MIN });

  let mostBytes = 0;
  for (const [number, key] of KEYS.entries()) {
    expect((await store.get(key))?.[0]).toBe(number % 256);
    mostBytes = Math.max(mostBytes, store.stats().cachedBytes);
  }
  expect(await contents(store, datasetRange(DATASET))).toHaveLength(KEYS.length);

  expect(Math.max(mostBytes, store.stats().cachedBytes)).toBeLessThanOrEqual(CACHE_BYTES_MIN);
  expect(mostBytes).toBeGreaterThan(0.75 * CACHE_BYTES_MIN);
});

test("a pass over much data does not fill a large cache while that is held, and the cache grows again afterwards", async () => {
  const server = new Server();
  const writer = openMember(server, 11n, { halfBlocks: 1024 }).store;
  const keys = Array.from({ length: 5400 }, (_, number) => key(`k${1000 + number}`));
  for (let first = 0; first < keys.length; first += 600) {
    await writer.transact(
      keys.slice(first, first + 600).map((key) => ({ key, value: new Uint8Array(4000) })),
    );
    await writer.flush();
  }
  const { store } = openMember(server, 12n, { cacheBytes: 2 ** 30 });
  const usedAfterPass = async (): Promise<number> => {
    for (const each of keys) await store.get(each);
    return store.stats().cachedBytes / 2 ** 20;
  };

  const release = store.holdCaches();
  expect(await usedAfterPass()).toBeLessThan(17);
  release();

  expect(await usedAfterPass()).toBeGreaterThan(20);
});

/** Stores of the same items that share so many MiB. `second` runs a review, if any is due. */
async function pooled(storesCount: number, totalMiB: number) {
  const reviews = new Set<() => void>();
  const cachePool = new ReadCachePool(
    { cacheBytes: totalMiB * 2 ** 20, textHeapBytesMax: 2 ** 20 },
    (review) => {
      reviews.add(review);
      return () => void reviews.delete(review);
    },
  );
  const server = await filled();
  const stores = Array.from(
    { length: storesCount },
    (_, index) => openMember(server, 12n + BigInt(index), { cachePool }).store,
  );
  const second = (): void => reviews.forEach((review) => review());
  const read = async (index: number): Promise<void> => {
    for (const [number, key] of KEYS.entries()) {
      expect((await stores[index]?.get(key))?.[0]).toBe(number % 256);
      if (number % 50 === 0) second();
    }
  };
  const cachedMiB = (): number[] => stores.map((store) => store.stats().cachedBytes / 2 ** 20);
  return { stores, reviews, second, read, cachedMiB };
}

test("the caches of many stores stay within one budget together", async () => {
  const { stores, read, cachedMiB } = await pooled(5, 8);

  for (const index of stores.keys()) {
    await read(index);
    expect(cachedMiB().reduce((sum, each) => sum + each)).toBeLessThanOrEqual(8);
  }

  expect(Math.min(...cachedMiB())).toBeGreaterThan(0.75);
});

test("a busy store takes what stores that have long been idle hold", async () => {
  const { stores, second, read, cachedMiB } = await pooled(5, 8);
  for (const index of stores.keys()) await read(index);
  const [evenMiB = 0] = cachedMiB();

  for (let count = 0; count < 60; count += 1) second();
  await read(0);

  expect(cachedMiB()[0]).toBeGreaterThan(2 * evenMiB);
  expect(Math.max(...cachedMiB().slice(1))).toBeLessThanOrEqual(1);
});

test("the last store of a budget has all of it, without reviews", async () => {
  const { stores, reviews, read, cachedMiB } = await pooled(3, 4);

  await stores[1]?.close();
  stores[2]?.fail(new Error("evicted"));
  await read(0);

  expect(reviews.size).toBe(0);
  expect(cachedMiB()[0]).toBeGreaterThan(3);
});

test("sixteen gets at a time are sixteen reads of one block at a time", async () => {
  const server = await filled();
  const { store } = openMember(server, 12n);
  await store.get(key("k1599"));
  const [reads, allAsked] = [[] as number[], Promise.withResolvers<void>()];
  server.device.onRead = (_block, count) => {
    if (reads.push(count) === 16) allAsked.resolve();
    return allAsked.promise;
  };

  await Promise.all(KEYS.slice(0, 16).map((key) => store.get(key)));

  expect(reads).toEqual(Array.from({ length: 16 }, () => 1));
});

test("a long scan of cached blocks does not keep other events waiting", async () => {
  const { store } = openMember(await filled(), 12n);
  const range = { start: key("k"), end: key("kz") };
  await contents(store, range);
  let hadTurn = false;
  setImmediate(() => (hadTurn = true));

  await contents(store, range);

  expect(hadTurn).toBe(true);
});

const device = new SparseDevice();
const refs: SegmentRef[] = [];
for (let id = 0n; id < 40n; id += 1n) {
  const writer = new SegmentWriter({
    device,
    fsid: FSID,
    writer: 1n,
    term: 1n,
    id,
    level: 1,
    extent: { start: 3n * id, lengthBlocks: 3 },
  });
  writer.add(key("k"), 1n, undefined);
  refs.push(await writer.finish());
}

test("indexes take their room from the other caches, and those that are not used leave first", async () => {
  const budget = new ReadCacheBudget({ cacheBytes: 20_000 });
  const readers = new OpenSegments({ device, fsid: FSID, budget });

  for (const ref of refs) {
    await (await readers.open(ref)).get(key("k"));
    expect(readers.find(refs[0] as SegmentRef)).toBeDefined();
    expect(budget.usedBytes).toBeLessThanOrEqual(20_000);
  }
  readers.closeAll();

  expect([budget.usedBytes, budget.blocks.limitBytes]).toEqual([0, 10_000]);
});

test("the indexes of merged segments leave although there is room", async () => {
  const readers = new OpenSegments({
    device,
    fsid: FSID,
    budget: new ReadCacheBudget(),
    isListed: ({ id }) => id >= 10n,
  });

  for (const ref of refs) await readers.open(ref);

  expect(refs.filter((ref) => readers.find(ref) !== undefined)).toHaveLength(30);
});
