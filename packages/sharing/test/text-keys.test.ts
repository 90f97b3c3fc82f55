import { SeededRandom } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import {
  type Bytes,
  DatasetPort,
  ItemTable,
  LockRanges,
  ReadCache,
  UNKNOWN,
} from "@holdfast/item-store/internal";
import { Dataset } from "@holdfast/datasets/internal";
import { DATASET, fromText, key, openMember, Server, text } from "./world.ts";

function open(server: Server, rid: bigint, options: Parameters<typeof openMember>[2] = {}) {
  const member = openMember(server, rid, options);
  const { store } = member;
  const items = new Dataset(new DatasetPort(store, { id: DATASET, name: "items" }));
  /** The first get may wait for a lock or a block, the second caches the text, and the third finds it. */
  const read = async (name: string | Uint8Array) => {
    const values = [await items.get(name), await items.get(name), await items.get(name)].map(fromText);
    expect(new Set(values).size).toBe(1);
    return values[0];
  };
  return { member, store, items, read };
}

function cacheOf(bytesMax: number) {
  const cache = new ReadCache(bytesMax);
  const ranges = new LockRanges(() => cache.nextStamp());
  const range = ranges.of(key("a"));
  cache.findText("a", range);
  return { cache, ranges, range };
}

const NAMES = ["a", "a\0", "\0", "a".repeat(21), "a".repeat(22), "a".repeat(256), "a".repeat(257), "aé", "é"];

test.each(NAMES.map((name) => ({ name, shown: JSON.stringify(name.slice(0, 3)), length: name.length })))(
  "a get of $shown, of length $length, sees each own write and each write of another member",
  async ({ name }) => {
    const server = new Server();
    const [own, other] = [open(server, 11n), open(server, 12n)];
    const seen = [await own.read(name)];
    await own.items.put(text(name), "own");
    seen.push(await own.read(name));
    await other.items.put(name, "");
    seen.push(await own.read(name));
    await own.items.delete(name);
    seen.push(await own.read(name), await other.read(name));

    expect(seen).toEqual([undefined, "own", "", undefined, undefined]);
  },
);

test("a text is not taken for the key whose bytes are its characters", async () => {
  const server = new Server();
  const writer = open(server, 11n);
  await writer.items.batch(
    ["a1", "a2", Uint8Array.of(0x61, 0xe9)].map((name) => ({ key: name, value: "x" })),
  );
  const { read } = open(server, 12n);

  expect([await read("a1"), await read("a2"), await read("aé")]).toEqual(["x", "x", undefined]);
});

test("an item beside one that was read by its text does not hide an unflushed write", async () => {
  const server = new Server();
  await open(server, 11n).items.batch(["a1", "a2", "a3"].map((name) => ({ key: name, value: "old" })));
  const { items, read } = open(server, 12n);
  await items.put("a3", "new");

  expect([await read("a1"), await read("a2"), await read("a3")]).toEqual(["old", "old", "new"]);
});

test("what a get has cached by its text is found by its bytes too, after a merge", async () => {
  const server = new Server();
  await open(server, 11n).items.batch(["a1", "a2", "a3"].map((name) => ({ key: name, value: name })));
  const { store, items, read } = open(server, 12n);
  await read("a1");
  await read("a2");
  await server.compact();
  await items.put("other", "fetches the manifest");
  await store.flush();

  expect(fromText(store.tryGet(key("a2"))?.value)).toBe("a2");
});

test("a key with an unpaired surrogate is refused, and leaves the lock free", async () => {
  const server = new Server();
  const [own, other] = [open(server, 11n), open(server, 12n)];
  await own.read("a");

  await expect(own.items.get("a\ud800")).rejects.toThrow("unpaired surrogates");
  await other.items.put("a", "1");
  expect(await own.read("a")).toBe("1");
});

test("a cached text is not answered without a valid lease (W5)", async () => {
  const { member, items, read } = open(new Server(), 11n);
  await items.put("a", "1");
  await read("a");
  member.isLeaseValid = false;

  expect(fromText(await items.get("a"))).toBe("1");
  expect(member.renewalCount).toBe(1);
});

test("a get of a cached text is refused if it is cancelled, and after the store has closed", async () => {
  const { store, items, read } = open(new Server(), 11n);
  await read("a");

  await expect(items.get("a", { signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: "ERR_HOLDFAST_CANCELLED",
  });
  await store.close();
  await expect(items.get("a")).rejects.toMatchObject({ code: "ERR_HOLDFAST_STORE_CLOSED" });
});

test("the gets of a large volume make no entries for texts, and still see each write", async () => {
  const server = new Server();
  const view = Object.create(server.manifest.view, { blocks: { value: 1_000_000 } });
  const sizes: number[] = [];
  for (const ports of [{}, { manifest: () => ({ version: 1n, view }) }]) {
    const { store, read } = open(new Server(), 11n, { ports });
    await store.transact([{ key: key("a"), value: text("1") }]);
    const before = store.stats().readCacheBytes;
    expect(await read("a")).toBe("1");
    sizes.push(store.stats().readCacheBytes - before);
  }

  expect(sizes.map((bytes) => bytes > 0)).toEqual([true, false]);
});

test("a loop of gets of a cached text lets other events in", async () => {
  const { items, read } = open(new Server(), 11n);
  await read("a");
  const turn = { hasCome: false };
  setImmediate(() => (turn.hasCome = true));
  for (let count = 0; count < 5000; count += 1) await items.get("a");

  expect(turn.hasCome).toBe(true);
});

test("synchronous reads between the gets of a loop do not keep other events out", async () => {
  const { items, read } = open(new Server(), 11n);
  await read("a");
  for (const between of [1, 2, 3]) {
    const turn = { hasCome: false };
    setImmediate(() => (turn.hasCome = true));
    for (let count = 0; count < 2000; count += 1) {
      expect(items.tryGetMany(Array.from({ length: between }, () => "a"))).toHaveLength(between);
      await items.get("a");
    }
    expect(turn.hasCome).toBe(true);
  }
});

test("tryGet and tryGetMany give copies, see each write, and do not answer without a lease or a lock", async () => {
  const server = new Server();
  const { member, items, read } = open(server, 11n);
  const tried = () => [
    items.tryGet("a1") && fromText(items.tryGet("a1")?.value),
    items.tryGetMany(["a1", text("a1"), "a2"])?.map(fromText),
  ];
  await items.put("a1", "1");
  await Promise.all([read("a1"), read("a2")]);
  items.tryGet("a1")?.value?.fill(0);
  items.tryGetMany(["a1"])?.[0]?.fill(0);
  expect(tried()).toEqual(["1", ["1", "1", undefined]]);

  await items.put("a1", "2");
  expect(tried()).toEqual(["2", ["2", "2", undefined]]);
  member.isLeaseValid = false;
  expect(tried()).toEqual([undefined, undefined]);
  await read("a1");
  await open(server, 12n).items.put("a1", "3");
  expect(tried()).toEqual([undefined, undefined]);
});

test("tryGetMany refuses a bad key even if the cache cannot answer for the keys before it", () => {
  const { items } = open(new Server(), 11n);

  expect(items.tryGetMany(["a", "b"])).toBeUndefined();
  expect(() => items.tryGetMany(["a", "b".repeat(1025)])).toThrow(
    expect.objectContaining({ code: "ERR_HOLDFAST_KEY_TOO_LONG" }),
  );
  expect(() => items.tryGetMany(["a", 1 as never])).toThrow("must be a string or a Uint8Array");
});

test("getMany sees each write of a cached text, and reads the keys that it was called with", async () => {
  const { items } = open(new Server(), 11n);
  for (const value of ["1", "2"]) {
    await items.put("a", value);
    const bytes = text("a");
    const keys = Array.from({ length: 100 }, (_, index): Bytes => (index % 2 === 0 ? "a" : bytes));
    const values = items.getMany(keys);
    bytes.fill(0x62);
    keys.fill("b");

    expect(new Set((await values).map(fromText))).toEqual(new Set([value]));
  }
});

test("a key that is written and read again and again does not use up the room for texts", () => {
  const { cache, range } = cacheOf(1 << 30);
  for (let round = 0; round < 50_000; round += 1) {
    cache.addText("a", undefined, range);
    cache.addText("a", undefined, range);
    cache.forgetText(key("a"), range);
  }

  expect([cache.hasTexts, cache.addText("a", undefined, range)]).toEqual([false, true]);
});

test.each([4096, 60_000, 1 << 24])("gets agree with a Map under a cache of %i bytes", async (bytesMax) => {
  const [server, random, model] = [new Server(), new SeededRandom(bytesMax), new Map<string, string>()];
  const options = { readCacheBytesMax: bytesMax };
  const [first, second] = [open(server, 11n, options), open(server, 12n, options)];
  const pick = (count: number) => random.u32() % count;
  for (let step = 0; step < 6000; step += 1) {
    const { items, store } = step % 2000 < 1000 ? first : second;
    const name = `${"ab"[pick(2)]}${"-".repeat(20 * pick(2))}${pick(1 + pick(100))}`;
    const dice = pick(100);
    if (dice < 10) {
      const value = `${step}`.padEnd([0, 200, 4096, 4097][pick(4)] ?? 0);
      model.set(name, value);
      await items.put(name, value);
    } else if (dice < 12) {
      model.delete(name);
      await items.delete(name);
    } else if (dice < 13) await store.flush();

    expect(fromText(await items.get(pick(5) === 0 ? text(name) : name))).toBe(model.get(name));
  }
});

test("texts leave a full cache, except those that are read", () => {
  const { cache, range } = cacheOf(200_000);
  cache.addText("a-hot", text("hot"), range);
  for (let index = 0; index < 10_000; index += 1) {
    cache.addText(`a${index}`, new Uint8Array(100), range);
    expect(fromText(cache.findText("a-hot", range) as Uint8Array)).toBe("hot");
    expect(cache.sizeBytes).toBeLessThanOrEqual(200_000);
  }

  expect(cache.findText("a0", range)).toBe(UNKNOWN);
  expect(range.texts?.size).toBeLessThan(2000);
});

test("a text keeps its value while flushed tables push generations out", () => {
  const { cache, range } = cacheOf(1 << 30);
  const table = new ItemTable();
  for (let row = 0; row < 40_000; row += 1) table.put(key(`b${row}`), 1n, undefined);
  for (let round = 0; round < 20; round += 1) {
    cache.addText(`a${round}`, text(`${round}`), range);
    cache.adopt(table);
    expect(cache.findText(`a${round}`, range)).toEqual(text(`${round}`));
  }

  expect(cache.findText("a0", range)).toBe(UNKNOWN);
});

test("a large cache does not fill the heap with keys, and takes texts again once it is emptied", () => {
  const { cache, ranges, range } = cacheOf(1 << 30);
  let count = 0;
  while (count < 100_000 && cache.addText(`a${count}`.padEnd(256), undefined, range)) count += 1;

  expect(count * 256).toBeLessThan(2 ** 20);
  cache.drop({ start: key("a"), end: key("z") }, ranges);
  expect(cache.findText("a0".padEnd(256), range)).toBe(UNKNOWN);
  expect(cache.addText("a", undefined, range)).toBe(true);
});
