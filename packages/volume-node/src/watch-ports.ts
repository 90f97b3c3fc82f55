import { devicePath, lastingIdentity, type OpenedBlockDevice } from "@holdfast/block-device/internal";
import { HoldfastError, type ProcessIdentity } from "@holdfast/environment";
import { memberProcesses } from "@holdfast/member/internal";
import type { WatchPorts } from "@holdfast/volume/internal";
import { nodeClock, wakeMembers } from "@holdfast/platform-node/internal";
import { lifeOn } from "./files/member-life.ts";

/** The ports for code that looks for live members without joining. They wake the voters that rest. */
export function watchPorts(device: OpenedBlockDevice): Required<WatchPorts> {
  const wakeVoters = async (rids: readonly bigint[]): Promise<void> => {
    const path = devicePath(device.url);
    if (path === undefined) return;
    const identity = (await lastingIdentity(path)) ?? device.identity;
    await wakeMembers({ path, identity }, rids, await readableMembers(device));
  };
  return { device, clock: nodeClock, wakeVoters, lifeOf: lifeOn(device) };
}

/**
 * The recorded members. Empty if the volume is damaged, half renewed or of a later format: the commands that repair or replace it must
 * still run.
 */
async function readableMembers(device: OpenedBlockDevice): Promise<ReadonlyMap<bigint, ProcessIdentity>> {
  try {
    return await memberProcesses({ device, clock: nodeClock });
  } catch (error) {
    if (error instanceof HoldfastError) return new Map();
    throw error;
  }
}
