import { openBlockDevice } from "@holdfast/block-device";
import { NoRestError, type PortsAtRest, VolumeAtRest } from "@holdfast/member/internal";
import {
  CallerAtRest,
  type LocalSuper,
  type MemberCaller,
  restingPorts,
  type VolumeCaller,
} from "@holdfast/volume-node";
import { fenceRemedy, FORMAT_VERSION, needsRenewal, type SuperBlock } from "@holdfast/volume/internal";

/** Opens the volume for reading if no process has it open. */
export async function openAtRest(
  url: string,
  { superBlock, device: identity }: LocalSuper,
  { join, tell }: { readonly join: () => Promise<MemberCaller>; readonly tell: (message: string) => void },
): Promise<VolumeCaller | undefined> {
  const device = await openBlockDevice(url, { readOnly: true });
  let volume: VolumeAtRest | undefined;
  try {
    if (device.identity === identity) volume = await find(superBlock, restingPorts(device, superBlock), tell);
  } finally {
    if (volume === undefined) await device.close();
  }
  return volume && new CallerAtRest({ volume, join, close: () => device.close() });
}

/**
 * The journals of killed members are replayed in memory where a member would upgrade the format, or would only use up a term. On a local
 * device a member may prove all ends, and renew the volume.
 */
async function find(
  superBlock: SuperBlock,
  ports: PortsAtRest,
  tell: (message: string) => void,
): Promise<VolumeAtRest | undefined> {
  const volume = await VolumeAtRest.find(superBlock, ports);
  if (volume !== undefined) return volume;
  const { url, isLocal } = ports.device;
  const isCurrent = superBlock.formatVersion === FORMAT_VERSION;
  const isHalted = !(isLocal && isCurrent) && (await needsRenewal(superBlock, ports));
  if (isCurrent && !isHalted) return undefined;
  try {
    const recovered = await VolumeAtRest.recover(superBlock, ports);
    if (isHalted)
      tell(
        `a new server cannot start because its spare space or its terms are used up, so this command reads the device directly; ${fenceRemedy(url)}`,
      );
    return recovered;
  } catch (error) {
    if (error instanceof NoRestError) return undefined;
    throw error;
  }
}
