/*
 * B9 for a renewal of the terms: a renewer that was cut off may have been fenced, and its work taken over. The next renewer names itself in
 * the super block before it changes any slot.
 */
import { type BlockDevice, deviceWith } from "@holdfast/environment/internal";
import { readSuperToRenew, VOLUME_FORMAT_HASH, VolumeError } from "@holdfast/volume/internal";

/** Wraps a device so that, after an interruption, the renewer `rid` may write only if no other renewer has begun since this call. */
export async function withRenewalGuard(device: BlockDevice, rid: bigint): Promise<BlockDevice> {
  if (device.isLocal) return device;
  const readRenewer = async (): Promise<bigint> =>
    (await readSuperToRenew(device, VOLUME_FORMAT_HASH)).superBlock.renewer;
  const former = await readRenewer();
  const guard = async (): Promise<void> => {
    if ([former, rid].includes(await readRenewer())) return;
    const message = `another process has renewed the terms of ${device.url} while this one was cut off`;
    throw new VolumeError("ERR_HOLDFAST_VOLUME_FSID", message, device.url);
  };
  return deviceWith(device, {
    write: (offsetBytes, bytes, options) => device.write(offsetBytes, bytes, { ...options, guard }),
  });
}
