import { MemoryDevice } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { BlockCache, SegmentReader } from "../src/index.ts";
import { EVERYTHING, FSID, item, numberedKey, writeSegment } from "./items.ts";

const device = new MemoryDevice(1 << 20);
const ref = await writeSegment(
  device,
  Array.from({ length: 5000 }, (_, number) => item(number)),
  { start: 0n, lengthBlocks: 256 },
);

/** A reader, and the lengths of its reads in blocks. */
async function watched(): Promise<{ reader: SegmentReader; reads: number[] }> {
  const reads: number[] = [];
  device.onRead = (_block, count) => void reads.push(count);
  const reader = await SegmentReader.open(device, FSID, ref, new BlockCache(100_000));
  reads.length = 0;
  return { reader, reads };
}

test("a get reads one block of 4 KiB, and a range of 100 items takes one read", async () => {
  const { reader, reads } = await watched();

  await reader.get(numberedKey(4000));
  const cursor = reader.cursor({ start: numberedKey(26), end: EVERYTHING.end });
  for (let count = 0; count < 100; count += 1) await cursor.next();

  expect(reads).toEqual([1, 5]);
});

test.each([false, true])(
  "a long walk asks for its next blocks before it needs them, and for each once (reverse: %s)",
  async (isReverse) => {
    const { reader, reads } = await watched();
    const cursor = reader.cursor(EVERYTHING, isReverse);

    for (let count = 0; count < 800; count += 1) await cursor.next();
    expect(reads).toEqual([5, 20, 64, 64]);

    while (await cursor.next());
    expect(reads.reduce((sum, count) => sum + count)).toBe(reader.blockCount);
  },
);

test("a read ahead that fails fails the walk only when it gets there", async () => {
  const { reader } = await watched();
  device.onRead = (block) => (block > 80n ? Promise.reject(new Error("bad sector")) : undefined);
  const cursor = reader.cursor(EVERYTHING);
  let count = 0;

  const walk = async (): Promise<void> => {
    while (await cursor.next()) count += 1;
  };

  await expect(walk()).rejects.toMatchObject({ code: "ERR_HOLDFAST_DEVICE_READ" });
  expect(count).toBe((5 + 20 + 64) * 27);
});

test("a long walk leaves a frequent block in the cache", async () => {
  const { reader } = await watched();
  for (const number of [1, 2]) await reader.get(numberedKey(number));

  for (const cursor = reader.cursor({ start: numberedKey(100), end: EVERYTHING.end }); await cursor.next(););

  expect(reader.cachedBlock(0)).toBeDefined();
});
