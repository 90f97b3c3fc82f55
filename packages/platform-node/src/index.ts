export { nodeClock } from "./clock.ts";
export { nodeCryptography } from "./cryptography.ts";
export { executableFenceAgent } from "./fence-agent.ts";
export { nodeProcesses } from "./node-processes.ts";
export { NodeMemberSockets, type VolumeFile } from "./member-sockets.ts";
export { nodePorts, type NodePorts } from "./node-ports.ts";
export { type PipeEnds, pipeStream } from "./pipe-stream.ts";
export { messagePortStream } from "./port-stream.ts";
export { processWarnings } from "./process-warnings.ts";
export { nodeRandom } from "./random.ts";
export { type Connect, Switchboard } from "./switchboard.ts";
export {
  createNodeTransport,
  type NodeListener,
  nodeTransport,
  type NodeTransport,
  type NodeTransportOptions,
  type NodeTransportStats,
} from "./transport.ts";
