import { SeededRandom } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { Dataset } from "@holdfast/datasets/internal";
import { DatasetPort, ItemTable, LockRanges, ReadCache, UNKNOWN } from "@holdfast/item-store/internal";
import { DATASET, fromText, key, openMember, Server, text } from "./world.ts";

const MIB = 2 ** 20;
const VALUE = new Uint8Array(4000);

function setUp(bytesMax = 1024 * MIB) {
  const cache = new ReadCache(bytesMax);
  const ranges = new LockRanges(() => cache.nextStamp());
  // A range accepts only what was flushed after it was made.
  ranges.of(key("a"));
  const find = (name: string) => cache.find(key(name), ranges.of(key(name)));
  return { cache, ranges, find };
}

/** 10 MB. */
function loaded(prefix: string): ItemTable {
  const table = new ItemTable();
  for (let index = 0; index < 2500; index += 1) table.put(key(`${prefix}/${index}`), 1n, VALUE);
  return table;
}

test.each([
  { keys: "new keys", step: 1 },
  { keys: "the same keys", step: 0 },
])("a process that only writes $keys does not fill its cache", ({ step }) => {
  const { cache } = setUp();

  for (let flush = 0; flush < 20; flush += 1) {
    const table = new ItemTable();
    for (let index = 0; index < 300; index += 1) table.put(key(`a${step * flush}/${index}`), 1n, VALUE);
    cache.adopt(table);
  }

  expect(cache.sizeBytes).toBeLessThan(9 * MIB);
});

test("a load does not fill the cache because it found its keys absent, or their range empty", () => {
  const { cache, ranges, find } = setUp();
  for (let index = 0; index < 2500; index += 1)
    cache.add(key(`a/${index}`), undefined, ranges.of(key("a")), cache.stamp);
  for (const name of ["b", "c"]) cache.addRange([], ranges.of(key(name)), cache.stamp);

  cache.adopt(loaded("a"));
  cache.adopt(loaded("b"));

  expect(cache.sizeBytes).toBeLessThan(MIB);
  expect(["a/7", "b/7", "c/7"].map(find)).toEqual([UNKNOWN, UNKNOWN, undefined]);
});

test("keys that are being read stay cached during a load, also if they are rewritten", () => {
  const { cache, ranges, find } = setUp(16 * MIB);
  for (const name of ["a-still", "a-hot"])
    cache.add(key(name), text("old"), ranges.of(key("a")), cache.stamp);

  for (let flush = 0; flush < 3; flush += 1) {
    const table = loaded(`a${flush}`);
    table.put(key("a-hot"), 1n, text(`${flush}`));
    cache.adopt(table);
    expect(find("a-hot")).toEqual(text(`${flush}`));
  }

  expect(find("a-still")).toEqual(text("old"));
  expect(cache.sizeBytes).toBeLessThan(MIB);
});

test("the end of a long flush lets gets run, and leaves no old value in the cache", () => {
  const { cache, ranges, find } = setUp(16 * MIB);
  const range = ranges.of(key("a"));
  const before = cache.stamp;
  for (const name of ["a/0", "a/2499"]) cache.add(key(name), text("old"), range, before);

  const steps = cache.adoptInSteps(loaded("a"));
  let pauses = 0;
  for (; steps.next().done !== true; pauses += 1) cache.add(key("a/1"), text("old"), range, before);

  expect(pauses).toBe(2);
  expect(["a/0", "a/1", "a/2499"].map(find)).toEqual([VALUE, UNKNOWN, VALUE]);
});

test("the first 64 MiB of a backlog are cached before anything reads them", () => {
  const { cache, find } = setUp();

  for (let flush = 0; flush < 8; flush += 1) {
    cache.expectReads();
    cache.adopt(loaded(`a${flush}`));
  }

  expect(find("a4/1")).toHaveLength(VALUE.length);
  expect(cache.sizeBytes).toBeLessThan(65 * MIB);
});

test("a memtable of which a good part was read is cached whole", () => {
  const { cache, find } = setUp();
  const table = loaded("a");
  for (let row = 0; row < table.rowCount; row += 4) table.read(row);

  cache.adopt(table);

  expect(find("a/1")).toHaveLength(VALUE.length);
});

test.each([
  { kind: "text", name: "hot" },
  { kind: "bytes", name: text("hot") },
])("a flush caches the key that gets name by its $kind, and not its unread neighbours", async ({ name }) => {
  const { store } = openMember(new Server(), 11n, { readCacheBytesMax: 40_000 });
  const items = new Dataset(new DatasetPort(store, { id: DATASET, name: "items" }));
  await items.put(name, "old");
  for (let count = 0; count < 3; count += 1) await items.get(name);
  await items.put(name, new Uint8Array(2000));
  for (let index = 0; index < 6; index += 1) await items.put(`h${index}`, VALUE);
  const before = store.stats().readCacheBytes;

  await store.flush();

  expect(store.stats().readCacheBytes - before).toBeGreaterThanOrEqual(2000);
  expect(store.stats().readCacheBytes - before).toBeLessThan(VALUE.length);
});

const SEED = Number(process.env["SEED"] ?? 1);

test(`the cache never answers with a value that a flush has replaced (SEED=${SEED})`, () => {
  const random = new SeededRandom(SEED);
  const below = (count: number): number => random.u32() % count;
  const { cache, ranges, find } = setUp(60_000);
  const stored = new Map<string, string>();
  const anyName = (): string => `${"abc"[below(3)]}${below(40)}`;
  const valueOf = (name: string) => (stored.has(name) ? text(stored.get(name) ?? "") : undefined);
  const flush = (step: number): void => {
    const table = new ItemTable();
    for (let left = below(20) === 0 ? 300 : 1 + below(8); left > 0; left -= 1) {
      const name = anyName();
      if (below(3) === 0) stored.delete(name);
      else stored.set(name, `${step}.${left}`);
      table.put(key(name), 1n, valueOf(name));
      if (below(20) === 0) table.read(table.rowCount - 1);
    }
    cache.adopt(table);
  };
  const itemsBeside = (name: string) =>
    [...stored]
      .filter(([other]) => other[0] === name[0])
      .map(([other, value]) => ({ key: key(other), value: text(value) }));
  let hitCount = 0;

  for (let step = 0; step < 5000; step += 1) {
    const [name, choice] = [anyName(), below(100)];
    const range = ranges.of(key(name));
    if (choice < 20) flush(step);
    else if (choice < 24) cache.addRange(itemsBeside(name), range, cache.stamp);
    else if (choice < 26) cache.drop(range.range, ranges);
    const found = find(name);
    if (found === UNKNOWN) {
      cache.add(key(name), valueOf(name), range, cache.stamp);
      continue;
    }
    hitCount += 1;
    expect(fromText(found)).toBe(stored.get(name));
  }

  expect(hitCount).toBeGreaterThan(1000);
});
