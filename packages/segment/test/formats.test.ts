import { SparseDevice } from "@holdfast/memory-ports";
import { KEY_TAIL_BYTES_MAX } from "@holdfast/wire-format/internal";
import { readFileSync } from "node:fs";
import { brotliDecompressSync } from "node:zlib";
import { expect, test } from "vitest";
import {
  SegmentReader,
  SegmentRef,
  SegmentWriter,
  VALUE_BYTES_MAX,
  cutsOf,
  leastSegmentBlocks,
  mergeCursors,
  seqOfCuts,
} from "../src/index.ts";
import {
  EVERYTHING,
  FSID,
  collect,
  item,
  linesOf,
  longKey,
  numberedKey,
  tombstone,
  writeSegment,
  writerOn,
} from "./items.ts";

const EXTENT = { start: 64n, lengthBlocks: 400 };

test("a segment of release 0.1.0 is read whole, has cut 0, and merges with long keys", async () => {
  // The reference, then the extent, as that release wrote them for these items.
  const fixture = brotliDecompressSync(readFileSync(new URL("fixtures/format-1.br", import.meta.url)));
  const items = Array.from({ length: 400 }, (_, n) =>
    n % 7 === 0 ? tombstone(n) : item(n, 1, n === 100 ? 65_536 : 100),
  );
  const stored = new Uint8Array(fixture.subarray(0, SegmentRef.sizeBytes));
  const device = new SparseDevice(512);
  await device.write(0n, fixture.subarray(stored.length), { isDurable: true });
  const added = [item(0, 2), { ...item(0), key: longKey("tail") }];

  const old = await SegmentReader.open(device, FSID, SegmentRef.decode(stored));
  const newer = await SegmentReader.open(device, FSID, await writeSegment(device, added, EXTENT));

  for (const { key, value } of items) expect((await old.get(key))?.value?.length).toBe(value?.length);
  const merged = mergeCursors([newer.stream(EVERYTHING), old.stream(EVERYTHING)], { dropTombstones: false });
  expect(await collect(merged)).toEqual(linesOf([...added, ...items.slice(1)]));
  expect(SegmentRef.encode(old.ref)).toEqual(stored);
  expect(cutsOf(old.ref, 7n << 40n)).toEqual({ cut: 0, since: 0 });
});

test("rows can hold cuts; index and reference tell the greatest, and a fixed cut overrides them", async () => {
  const device = new SparseDevice(512);
  const writer = new SegmentWriter({
    device,
    fsid: FSID,
    writer: 1n,
    term: 1n,
    id: 1n,
    level: 0,
    extent: EXTENT,
    hasCuts: true,
  });
  for (const [number, cut] of [3, 9, 4, 2].entries())
    writer.add(numberedKey(number), seqOfCuts({ cut, since: 2 }), new Uint8Array(1980));

  const ref = SegmentRef.decode(SegmentRef.encode(await writer.finish()));
  const reader = await SegmentReader.open(device, FSID, ref);
  const seq = (await reader.get(numberedKey(2)))?.seq ?? 0n;
  const fixed = SegmentRef.decode(SegmentRef.encode({ ...ref, cuts: { max: 12, isFixed: true } }));

  expect(ref.cuts).toEqual({ min: 2, max: 9, isFixed: false });
  expect([4, 5, 9, 10].map((cut) => reader.blocksIn({ start: ref.first, end: ref.last }, cut))).toEqual([
    [0, 1],
    [0],
    [0],
    [],
  ]);
  expect(cutsOf(ref, seq)).toEqual({ cut: 4, since: 2 });
  expect(cutsOf(fixed, seq)).toEqual({ cut: 12, since: 12 });
  expect(() => seqOfCuts({ cut: 1, since: 2 })).toThrow(RangeError);
});

test("the index of a full segment names exactly the blocks that have a cut, however far apart the cuts are", async () => {
  const device = new SparseDevice(512);
  const extent = { start: 0n, lengthBlocks: 64 };
  const writer = new SegmentWriter({
    device,
    fsid: FSID,
    writer: 1n,
    term: 1n,
    id: 1n,
    level: 0,
    extent,
    hasCuts: true,
  });
  const edges = [0, 1, 128, 256, 16_640, 0xffff_ffff];
  const cutOf = (row: number): number => edges[row] ?? Math.imul(row, 0x9e37_79b1) >>> 0;
  let rowCount = 0;
  while (writer.add(numberedKey(rowCount), seqOfCuts({ cut: cutOf(rowCount), since: 0 }), undefined))
    rowCount += 1;

  const ref = await writer.finish();

  const reader = await SegmentReader.open(device, FSID, ref);
  const range = { start: ref.first, end: ref.last };
  const { itemCount } = await reader.loadBlock(0);
  for (const row of [...edges.keys(), itemCount - 1, itemCount, 1000, rowCount - 1])
    expect(reader.blocksIn(range, cutOf(row), cutOf(row) + 1)).toEqual([Math.floor(row / itemCount)]);
  expect(reader.blocksIn(range, 2, 128)).toEqual([]);
});

test("the longest item fits into the least extent for it, and the reference says how long that is", async () => {
  const device = new SparseDevice(512);
  const longest = { ...item(1, 1, VALUE_BYTES_MAX), key: longKey("x".repeat(KEY_TAIL_BYTES_MAX)) };
  const lengthBlocks = leastSegmentBlocks(KEY_TAIL_BYTES_MAX + VALUE_BYTES_MAX);

  const ref = await writeSegment(device, [longest], { start: 0n, lengthBlocks });

  expect(SegmentRef.decode(SegmentRef.encode(ref)).largeItemBlocks).toBe(259);
  expect(await collect((await SegmentReader.open(device, FSID, ref)).cursor(EVERYTHING))).toEqual(
    linesOf([longest]),
  );
  await expect(writeSegment(device, [longest], { start: 0n, lengthBlocks: 258 })).rejects.toThrow(RangeError);
});

test("a small item is read in 4 KiB, also beside a large value", async () => {
  const device = new SparseDevice(512);
  const items = Array.from({ length: 60 }, (_, number) => item(number, 1, number === 30 ? 100_000 : 100));

  const reader = await SegmentReader.open(device, FSID, await writeSegment(device, items, EXTENT));

  expect(Array.from({ length: reader.blockCount }, (_, number) => reader.blockBytes(number) / 4096)).toEqual([
    1, 1, 25, 1, 1,
  ]);
});

test.each([0, 100, 700, 1400, 2100, 4100, 9000, 16_400, 32_800])(
  "values of %i bytes take at most a sixth more than they and their rows have",
  async (valueBytes) => {
    const writer = writerOn(new SparseDevice(512), EXTENT);
    const value = new Uint8Array(valueBytes);
    let count = 0;
    while (count < 2000 && writer.add(numberedKey(count), 1n, value)) count += 1;

    const { extent } = await writer.finish();

    expect(extent.lengthBlocks * 4096).toBeLessThan((count * (48 + valueBytes) * 7) / 6);
  },
);
