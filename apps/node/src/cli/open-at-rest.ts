import { openBlockDevice } from "@holdfast/block-device";
import {
  FORMAT_VERSION,
  NoRestError,
  type RestingPorts,
  type SuperBlock,
  VolumeAtRest,
} from "@holdfast/member";
import { nodePorts } from "@holdfast/platform-node";
import type { CommandAccess } from "../access.ts";
import { RestingAccess } from "../resting-access.ts";
import type { LocalSuper } from "../super-of.ts";
import type { VolumeAccess } from "../volume-access.ts";

/** The volume as it stands there, if nobody has it open. */
export async function openAtRest(
  url: string,
  { superBlock, device: identity }: LocalSuper,
  join: () => Promise<VolumeAccess>,
): Promise<CommandAccess | undefined> {
  const device = await openBlockDevice(url, { isReadOnly: true });
  let volume: VolumeAtRest | undefined;
  try {
    if (device.identity === identity) volume = await find(superBlock, { device, clock: nodePorts.clock });
  } finally {
    if (volume === undefined) await device.close();
  }
  return volume && new RestingAccess({ volume, join, close: () => device.close() });
}

/** A member would upgrade a volume of an earlier format. So there the journals of killed members are replayed in memory. */
async function find(superBlock: SuperBlock, ports: RestingPorts): Promise<VolumeAtRest | undefined> {
  const volume = await VolumeAtRest.find(superBlock, ports);
  if (volume !== undefined || superBlock.formatVersion === FORMAT_VERSION) return volume;
  try {
    return await VolumeAtRest.recover(superBlock, ports);
  } catch (error) {
    if (error instanceof NoRestError) return undefined;
    throw error;
  }
}
