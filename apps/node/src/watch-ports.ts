import { devicePath, lastingIdentity, type OpenedBlockDevice } from "@holdfast/block-device";
import type { WatchPorts } from "@holdfast/member";
import { nodeClock, wakeMembers } from "@holdfast/platform-node";

/** The ports of all that looks for living voters without joining. They wake the voters that rest. */
export function watchPorts(device: OpenedBlockDevice): Required<WatchPorts> {
  const wakeVoters = async (rids: readonly bigint[]): Promise<void> => {
    const path = devicePath(device.url);
    if (path === undefined) return;
    await wakeMembers({ path, identity: (await lastingIdentity(path)) ?? device.identity }, rids);
  };
  return { device, clock: nodeClock, wakeVoters };
}
