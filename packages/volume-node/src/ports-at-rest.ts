/* The ports for reading a volume without joining it. */
import type { OpenedBlockDevice } from "@holdfast/block-device";
import { SILENT_LOGGER } from "@holdfast/environment";
import type { PortsAtRest } from "@holdfast/member/internal";
import { createNodeTransport, nodeProcesses } from "@holdfast/platform-node";
import type { SuperBlock } from "@holdfast/volume/internal";
import { hostEvidence } from "./fencing/host-evidence.ts";
import { recordedGrowthRoom } from "./growing/growth-room.ts";
import { watchPorts } from "./watch-ports.ts";

/** Creates the ports. They also give the status two facts that only this host knows: the room for growth, and which processes are alive. */
export function restingPorts(device: OpenedBlockDevice, superBlock: SuperBlock): PortsAtRest {
  return {
    ...watchPorts(device),
    growthRoom: recordedGrowthRoom(device.url, superBlock),
    livesHere: async ({ rid, process }) => {
      if (nodeProcesses.activityOf?.(process) !== undefined) return true;
      const { sockets } = await hostEvidence(device, {
        transport: createNodeTransport(),
        log: SILENT_LOGGER,
      });
      return (await sockets?.answers(rid)) === true;
    },
  };
}
