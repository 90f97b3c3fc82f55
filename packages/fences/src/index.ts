export type { FencedDevice, FencedOpening } from "./fence-kind.ts";
export { FenceSetupError } from "./fence-setup-error.ts";
export { enrolIn, examineFence } from "./named-fence.ts";
export { FenceAgentError, openFenceAgent } from "./open-fence-agent.ts";
