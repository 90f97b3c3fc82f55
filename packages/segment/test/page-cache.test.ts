import { type BlockDevice, deviceWith, type PageCache } from "@holdfast/environment/internal";
import { MemoryDevice } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { BlockCache, KeyProbe, SegmentReader, StaleSegmentError } from "../src/index.ts";
import { EVERYTHING, FSID, type Item, collect, item, linesOf, numberedKey, writeSegment } from "./items.ts";

const itemsOf = (seq: number): Item[] => Array.from({ length: 200 }, (_, number) => item(number, seq));

/** The device with a page cache that holds its present content for ever. */
function cachedNow(device: MemoryDevice): BlockDevice {
  const image = new Uint8Array(device.bytes);
  const tryRead = (offsetBytes: bigint, into: Uint8Array): boolean => {
    into.set(image.subarray(Number(offsetBytes), Number(offsetBytes) + into.length));
    return true;
  };
  return {
    ...deviceWith(device, {}),
    pageCache: { tryRead, read: async (at, into) => void tryRead(at, into), forget: () => {} },
  };
}

test("what the page cache holds is read at once, and a value stays what it was", async () => {
  const device = new MemoryDevice(1 << 17);
  const items = itemsOf(1);
  const ref = await writeSegment(device, items);
  const reader = await SegmentReader.open(cachedNow(device), FSID, ref, new BlockCache(0));
  device.bytes.fill(0);

  const found = items.map(({ key }) => ({ ...(reader.tryRead(new KeyProbe(key)) as Item), key }));

  expect(linesOf(found)).toEqual(linesOf(items));
  expect(await collect(reader.cursor(EVERYTHING))).toEqual(linesOf(items));
});

test("a page cache that still holds a former segment gives no old value and no error", async () => {
  const device = new MemoryDevice(1 << 17);
  await writeSegment(device, itemsOf(1));
  const outdated = cachedNow(device);
  const ref = await writeSegment(device, itemsOf(2), undefined, 6n);

  const reader = await SegmentReader.open(outdated, FSID, ref, new BlockCache(0));

  expect((await reader.get(numberedKey(7)))?.seq).toBe(2n);
  expect(await collect(reader.cursor(EVERYTHING, true))).toEqual(linesOf(itemsOf(2)).toReversed());
  device.damage(0n);
  await expect(reader.get(numberedKey(7))).rejects.toThrow(StaleSegmentError);
});

/** A segment of about 150 blocks behind a page cache that has only what was read. It notes the length of each read. */
async function coldSegment(refuses: (lengthBytes: number) => boolean, cache?: BlockCache) {
  const device = new MemoryDevice(1 << 20);
  const items = Array.from({ length: 4000 }, (_, number) => item(number));
  const ref = await writeSegment(device, items, { start: 0n, lengthBlocks: 256 });
  const [reads, resident]: [number[], Uint8Array] = [[], new Uint8Array(1 << 20)];
  const pageCache: PageCache = {
    async read(at, into) {
      if (refuses(into.length)) throw new Error("a bad sector");
      reads.push(into.length);
      await device.read(at, into);
      resident.fill(1, Number(at), Number(at) + into.length);
    },
    tryRead(at, into) {
      into.set(device.bytes.subarray(Number(at), Number(at) + into.length));
      return resident[Number(at)] === 1;
    },
    forget: () => {},
  };
  const reader = await SegmentReader.open({ ...deviceWith(device, {}), pageCache }, FSID, ref, cache);
  return { reader, items, reads, device };
}

async function getAll(reader: SegmentReader, items: readonly Item[]) {
  const found: Item[] = [];
  for (const { key } of items) found.push({ ...((await reader.get(key)) as Item), key });
  return linesOf(found);
}

test("gets read one block at a time, and each block once", async () => {
  const { reader, items, reads } = await coldSegment(() => false);
  const spread = items.map((_, index) => items[(index * 1009) % items.length] as Item);

  expect(await getAll(reader, spread)).toEqual(linesOf(spread));

  expect(reads).toEqual(Array.from({ length: reader.blockCount }, () => 4096));
});

test("a bad sector beside it does not fail the get of a sound block", async () => {
  const { reader, items } = await coldSegment((lengthBytes) => lengthBytes > 4096);

  expect(await getAll(reader, items)).toEqual(linesOf(items));
});

test("a get caches only its own block", async () => {
  const { reader } = await coldSegment(() => false);

  for (let number = 0; number < 4000; number += 250) await reader.get(numberedKey(number));

  const blocks = Array.from({ length: reader.blockCount }, (_, number) => reader.cachedBlock(number));
  expect(blocks.filter((block) => block !== undefined)).toHaveLength(16);
});

test("a get pushes one block out of a full cache", async () => {
  const { reader, items } = await coldSegment(() => false, new BlockCache(40 * 4096));
  await getAll(reader, items.slice(0, 2250));
  const before = Array.from({ length: reader.blockCount }, (_, number) => reader.cachedBlock(number));

  await reader.get(numberedKey(3000));

  const lost = before.filter((block, number) => block !== undefined && !reader.cachedBlock(number));
  expect(lost).toHaveLength(1);
});

test("a damaged block fails its own gets only", async () => {
  const { reader, items, device } = await coldSegment(() => false);
  const [number = 0] = reader.blocksIn({ start: numberedKey(3100), end: numberedKey(3100) }, 0);
  const others = items.filter(({ key }) => !reader.blocksIn({ start: key, end: key }, 0).includes(number));

  device.damage(BigInt(number));

  expect(await getAll(reader, others)).toEqual(linesOf(others));
  await expect(reader.get(numberedKey(3100))).rejects.toThrow(StaleSegmentError);
});
