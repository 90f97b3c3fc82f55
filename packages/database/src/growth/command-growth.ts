/* Commands grow a volume up to the `maxSizeBytes` that a program has recorded beside it. */
import { realpath } from "node:fs/promises";
import { devicePath } from "@holdfast/block-device/internal";
import { FileError } from "@holdfast/text";
import {
  capPathOf,
  isOfFolder,
  openByPlan,
  type OpeningPlan,
  type OpenVolumeOptions,
  readCap,
  statOf,
  type VolumePort,
} from "@holdfast/volume-node";
import { Growth } from "./growth.ts";

/** How a command grows a volume. */
export interface CommandGrowth {
  /** Receives the warning that the volume cannot grow. */
  readonly tell?: (warning: string) => void;
  /** While this returns true, any volume file may grow, not only one that `open` has created in a folder. */
  readonly growsAnyFile?: () => boolean;
  readonly plan?: OpeningPlan;
}

/** Like `openVolume`, but the volume of a folder grows as needed. */
export async function openGrowing(
  url: string,
  options: OpenVolumeOptions,
  { tell, growsAnyFile, plan = {} }: CommandGrowth = {},
): Promise<VolumePort> {
  const path = devicePath(url);
  if (path === undefined || options.readOnly === true) return await openByPlan(url, options, plan);
  const isAllowed = (await isOfFolder(url)) ? () => true : growsAnyFile;
  if (isAllowed === undefined || (await statOf(path))?.isFile() !== true)
    return await openByPlan(url, options, plan);
  const growth = new Growth(tell);
  growth.isAllowed = isAllowed;
  await obeyCap(growth, path);
  return await growth.join(url, options, plan);
}

/** Applies the `maxSizeBytes` that is recorded beside the volume to `growth`. */
export async function obeyCap(growth: Growth, volumePath: string): Promise<void> {
  const path = capPathOf(await realpath(volumePath));
  growth.maxSizeBytes = await readCap(path).catch((error: unknown) => {
    throw new FileError("read", path, error);
  });
  growth.capRemedy = `raise maxSizeBytes in the program; if no program gives it, delete ${path}`;
}
