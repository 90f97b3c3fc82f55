import type { OpenedBlockDevice } from "@holdfast/block-device";
import { VolumeError } from "@holdfast/volume";

/** Resolves with the device if it has that identity, or if none is given. @throws {@link VolumeError} after closing any other one. */
export async function expectDevice(
  device: OpenedBlockDevice,
  { url, identity }: { readonly url: string; readonly identity: string | undefined },
): Promise<OpenedBlockDevice> {
  if (identity === undefined || device.identity === identity) return device;
  await device.close();
  throw new VolumeError("ERR_HOLDFAST_VOLUME_FSID", `${url} now refers to another file or disk`, url);
}
