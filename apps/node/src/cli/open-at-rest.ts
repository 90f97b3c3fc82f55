import { openBlockDevice } from "@holdfast/block-device";
import { VolumeAtRest } from "@holdfast/member";
import { nodePorts } from "@holdfast/platform-node";
import type { CommandAccess } from "../access.ts";
import { RestingAccess } from "../resting-access.ts";
import type { LocalSuper } from "../super-of.ts";

/** The volume as it stands there, if nobody has it open. */
export async function openAtRest(
  url: string,
  { superBlock, device: identity }: LocalSuper,
  join: () => Promise<CommandAccess>,
): Promise<CommandAccess | undefined> {
  const device = await openBlockDevice(url, { isReadOnly: true });
  let volume: VolumeAtRest | undefined;
  try {
    if (device.identity === identity)
      volume = await VolumeAtRest.find(superBlock, { device, clock: nodePorts.clock });
  } finally {
    if (volume === undefined) await device.close();
  }
  return volume && new RestingAccess({ volume, join, close: () => device.close() });
}
