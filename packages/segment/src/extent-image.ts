/* The blocks of one segment in memory, as a device: whatever is learnt from them is true of one reading. */
import { BLOCK_BYTES, type BlockDevice, blockOffset, DeviceError } from "@holdfast/environment";
import { StaleSegmentError } from "./errors.ts";
import type { SegmentExtent } from "./format.ts";

/** True for an error that damage causes: wrong bytes, or a read that the device has failed. */
export function isBadRead(error: unknown): boolean {
  return (
    error instanceof StaleSegmentError ||
    (error instanceof DeviceError && error.code === "ERR_HOLDFAST_DEVICE_READ")
  );
}

/**
 * Reads an extent past all caches. A block that the device cannot read is given as zeros, which fail their checksum.
 *
 * @throws {@link DeviceError} when the device fails as a whole.
 */
export async function readImage(device: BlockDevice, extent: SegmentExtent): Promise<Uint8Array> {
  const image = new Uint8Array(extent.lengthBlocks * BLOCK_BYTES);
  await readHalving(device, blockOffset(extent.start), image);
  return image;
}

/** A device that has `image` at the place of an extent, and nothing else. */
export function deviceOf(like: BlockDevice, { start }: SegmentExtent, image: Uint8Array): BlockDevice {
  const at = (offsetBytes: bigint): number => Number(offsetBytes - blockOffset(start));
  return {
    url: like.url,
    sizeBytes: like.sizeBytes,
    sectorBytes: like.sectorBytes,
    isLocal: true,
    read: (offsetBytes, into) =>
      Promise.resolve(into.set(image.subarray(at(offsetBytes), at(offsetBytes) + into.length))),
    write: (offsetBytes, bytes) => Promise.resolve(image.set(bytes, at(offsetBytes))),
    flush: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}

async function readHalving(device: BlockDevice, offsetBytes: bigint, into: Uint8Array): Promise<void> {
  try {
    return await device.read(offsetBytes, into);
  } catch (error) {
    if (!isBadRead(error)) throw error;
  }
  // Throws if the fault is not one of these blocks.
  await device.read(0n, new Uint8Array(BLOCK_BYTES));
  if (into.length === BLOCK_BYTES) return void into.fill(0);
  const half = Math.floor(into.length / BLOCK_BYTES / 2) * BLOCK_BYTES;
  await readHalving(device, offsetBytes, into.subarray(0, half));
  await readHalving(device, offsetBytes + BigInt(half), into.subarray(half));
}
