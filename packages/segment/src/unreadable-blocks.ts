/* Tells the bad sectors of a range from the sound blocks around them. */
import { BLOCK_BYTES, type BlockDevice, blockOffset, DeviceError } from "@holdfast/environment";

type Source = Pick<BlockDevice, "read" | "sizeBytes">;

/** True for a read that the device has failed. */
export function isUnreadable(error: unknown): error is DeviceError {
  return error instanceof DeviceError && error.code === "ERR_HOLDFAST_DEVICE_READ";
}

/**
 * Fills `into` from block `start`. An unreadable block is given as zeros, which fail their checksum.
 *
 * @returns The error of each unreadable block, by its address, in order.
 * @throws {@link DeviceError} when the device fails as a whole.
 */
export async function readAroundBadBlocks(
  device: Source,
  start: bigint,
  into: Uint8Array,
): Promise<readonly (readonly [bigint, DeviceError])[]> {
  try {
    await device.read(blockOffset(start), into);
    return [];
  } catch (error) {
    if (!isUnreadable(error) || !(await answers(device))) throw error;
    into.fill(0);
    if (into.length === BLOCK_BYTES) return [[start, error]];
  }
  const half = Math.floor(into.length / BLOCK_BYTES / 2);
  return [
    ...(await readAroundBadBlocks(device, start, into.subarray(0, half * BLOCK_BYTES))),
    ...(await readAroundBadBlocks(device, start + BigInt(half), into.subarray(half * BLOCK_BYTES))),
  ];
}

/** Tries both ends, because one of them may be a bad sector too. */
async function answers(device: Source): Promise<boolean> {
  const probes = [0n, device.sizeBytes - BigInt(BLOCK_BYTES)].map((offsetBytes) =>
    device.read(offsetBytes, new Uint8Array(BLOCK_BYTES)),
  );
  return (await Promise.allSettled(probes)).some(({ status }) => status === "fulfilled");
}
