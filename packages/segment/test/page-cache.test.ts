import { type BlockDevice, deviceWith } from "@holdfast/environment";
import { MemoryDevice } from "@holdfast/memory-ports";
import { expect, test } from "vitest";
import { BlockCache, KeyProbe, SegmentReader, StaleSegmentError } from "../src/index.ts";
import { EVERYTHING, FSID, type Item, collect, item, keyOf, linesOf, writeSegment } from "./items.ts";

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

  expect((await reader.get(keyOf(7)))?.seq).toBe(2n);
  expect(await collect(reader.cursor(EVERYTHING, true))).toEqual(linesOf(itemsOf(2)).toReversed());
  device.damage(0n);
  await expect(reader.get(keyOf(7))).rejects.toThrow(StaleSegmentError);
});
