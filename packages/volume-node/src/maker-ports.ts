import { type BlockDevice, SILENT_LOGGER } from "@holdfast/environment";
import type { OpenMemberOptions } from "@holdfast/member";
import { createNodeTransport, nodePorts } from "@holdfast/platform-node";
import { DEFAULT_LISTEN_ADDRESS } from "./listen-address.ts";

/** The ports of the member that fills a new volume, which no other process can open yet. */
export function makerPorts(device: BlockDevice): OpenMemberOptions {
  return {
    ...nodePorts,
    device,
    transport: createNodeTransport(),
    log: SILENT_LOGGER,
    listenAddress: DEFAULT_LISTEN_ADDRESS,
  };
}
