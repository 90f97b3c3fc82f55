import { BLOCK_BYTES, type BlockDevice, deviceWith } from "@holdfast/environment/internal";
import { SparseDevice } from "@holdfast/memory-ports";
import { KEY_BYTES } from "@holdfast/wire-format/internal";
import { expect, test } from "vitest";
import { SegmentReader, type SegmentRef, SegmentWriter } from "../src/internal.ts";

const BLOCKS = 64;
const SEGMENT_BYTES = BLOCKS * BLOCK_BYTES;

function write(
  device: BlockDevice,
  number: number,
  options: { buffer?: Uint8Array } = {},
): Promise<SegmentRef> {
  const extent = { start: BigInt(number * BLOCKS), lengthBlocks: BLOCKS };
  const id = BigInt(number + 1);
  const writer = new SegmentWriter({
    device,
    fsid: 5n,
    writer: 7n,
    term: 1n,
    id,
    level: 0,
    extent,
    ...options,
  });
  for (let index = 0; index < 150; index += 1)
    writer.add(new Uint8Array(KEY_BYTES).fill(index), 1n, new Uint8Array(1001).fill(number));
  return writer.finish();
}

async function streamedValues(device: BlockDevice, ref: SegmentRef): Promise<unknown[]> {
  const rows = (await SegmentReader.open(device, 5n, ref)).stream({ start: ref.first, end: ref.last });
  const values = new Set();
  while (await rows.next()) values.add(rows.value?.[0]);
  // A further step must not give the buffer back a second time.
  await rows.next();
  return [...values];
}

test("twenty segments are written and streamed, two at a time, in the memory of two", async () => {
  const disk = new SparseDevice();
  const buffers = new Set<ArrayBufferLike>();
  const noted = (bytes: Uint8Array): Uint8Array => {
    if (bytes.length > SEGMENT_BYTES / 2) buffers.add(bytes.buffer);
    return bytes;
  };
  const device = deviceWith(disk, {
    read: (offset, into) => disk.read(offset, noted(into)),
    write: (offset, bytes, options) => disk.write(offset, noted(bytes), options),
  });

  for (let number = 0; number < 20; number += 2) {
    const refs = await Promise.all([write(device, number), write(device, number + 1)]);
    expect(await Promise.all(refs.map((ref) => streamedValues(device, ref)))).toEqual([
      [number],
      [number + 1],
    ]);
  }

  expect(buffers.size).toBe(2);
});

test("nothing that a buffer held before reaches the device", async () => {
  const images = [];
  for (const byte of [0, 0xff]) {
    const [device, image] = [new SparseDevice(), Buffer.alloc(SEGMENT_BYTES)];
    await write(device, 0, { buffer: new Uint8Array(SEGMENT_BYTES).fill(byte) });
    await device.read(0n, image);
    images.push(image.toString("base64"));
  }

  expect(new Set(images).size).toBe(1);
});
