import { openBlockDevice, type OpenedBlockDevice, type OpenOptions } from "@holdfast/block-device";

/** Runs `use` with the device of a volume, without joining it, and closes the device. */
export async function withDevice<T>(
  url: string,
  options: OpenOptions,
  use: (device: OpenedBlockDevice) => Promise<T>,
): Promise<T> {
  const device = await openBlockDevice(url, options);
  try {
    return await use(device);
  } finally {
    await device.close();
  }
}
