import { MIB } from "@holdfast/environment/internal";
import { expect, test } from "vitest";
import { datasetRange } from "@holdfast/item-store/internal";
import { contents, DATASET, key, openMember, Server } from "./world.ts";
import type { ItemStore } from "../src/index.ts";

const LARGE = { cacheBytes: 1024 * MIB, halfBlocks: 1024 };

function keysOf(prefix: string, count: number): readonly Uint8Array[] {
  return Array.from({ length: count }, (_, number) => key(prefix + number));
}

/** Without a value, it deletes the keys. */
async function write(store: ItemStore, keys: readonly Uint8Array[], value?: Uint8Array): Promise<void> {
  const step = Math.floor((2 * MIB) / (100 + (value?.length ?? 0)));
  for (let from = 0; from < keys.length; from += step)
    await store.transact(keys.slice(from, from + step).map((key) => ({ key, value })));
  await store.flush();
}

async function read(store: ItemStore, keys: readonly Uint8Array[]): Promise<void> {
  for (const each of keys) await store.get(each);
}

function cachedMiB(store: ItemStore): number {
  return store.stats().cachedBytes / MIB;
}

test("the cache of a small database does not grow with each key that has passed", async () => {
  const server = new Server();
  const { store } = openMember(server, 11n, LARGE);

  for (let round = 0; round < 40; round += 1) {
    const keys = keysOf(`s${round}/`, 50);
    await write(store, keys, new Uint8Array(20_000));
    await read(store, keys);
    await write(store, keys);
    await server.compact();
  }

  expect(cachedMiB(store)).toBeLessThan(20);
});

test("the blocks of merged segments do not pile up in the cache", async () => {
  const server = new Server();
  const { store } = openMember(server, 11n, { ...LARGE, readCacheBytesMax: 0 });

  for (let round = 0; round < 12; round += 1) {
    await write(store, keysOf("k", 250), new Uint8Array(4000));
    await contents(store, datasetRange(DATASET));
    await server.compact();
  }

  expect(cachedMiB(store)).toBeLessThan(5);
});

test("a database larger than the smallest cache is cached whole, and the cache shrinks with it", async () => {
  const server = new Server(96 * MIB);
  const member = openMember(server, 11n, { ...LARGE, blockCacheBytesMax: 0 });
  const keys = keysOf("k", 1500);
  await write(member.store, keys, new Uint8Array(20_000));
  await read(member.store, keys);
  let readCount = 0;
  server.device.onRead = () => void (readCount += 1);

  await read(member.store, keys);
  expect([readCount, cachedMiB(member.store) > 28]).toEqual([0, true]);

  await write(member.store, keys);
  await server.compact();
  await write(member.store, keysOf("next", 1), new Uint8Array(1));
  expect(cachedMiB(member.store)).toBeLessThan(17);
});

test(
  "tiny items are cached whole, although they take more in the cache than on the disk",
  { tags: "long" },
  async () => {
    const server = new Server();
    const { store } = openMember(server, 11n, { ...LARGE, blockCacheBytesMax: 0 });
    const keys = keysOf("", 400_000);
    await write(store, keys, new Uint8Array(1));
    await read(store, keys);
    let readCount = 0;
    server.device.onRead = () => void (readCount += 1);

    await read(store, keys);

    expect([readCount, cachedMiB(store) > 20]).toEqual([0, true]);
  },
);
