/* Checks a volume with the drivers of Node.js. */
import { type OpenedBlockDevice, openBlockDevice } from "@holdfast/block-device";
import { checkDevice, type CheckOptions, type CheckReport } from "@holdfast/check";
import { defer, deferAsync, deviceWith } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import { FileShelf } from "./file-shelf.ts";

/**
 * Verifies every reference, checksum and block of a volume, in use or not; see docs/guide/damage.md. It needs only the right to read,
 * and also works on a volume that is too damaged to be opened.
 *
 * @throws {@link VolumeError} when it is not a volume; {@link DeviceError}; {@link CancelledError}. Damage is in the report.
 */
export async function checkVolume(url: string, options?: CheckOptions): Promise<CheckReport> {
  const device = await openBlockDevice(url, { readOnly: true });
  await using _ = deferAsync(() => device.close());
  return await checkOpenDevice(device, options);
}

/** Like {@link checkVolume}, on a device that the caller closes. It bypasses the page cache, so that it checks the disk itself. */
export async function checkOpenDevice(
  opened: OpenedBlockDevice,
  options?: CheckOptions,
): Promise<CheckReport> {
  const read = opened.isCached === true ? opened.readUncached?.bind(opened) : undefined;
  const device = read === undefined ? opened : deviceWith(opened, { read });
  const shelf = new FileShelf();
  using _ = defer(() => shelf.close());
  return await checkDevice({ device, clock: nodeClock, shelf }, options);
}
