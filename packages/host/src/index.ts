export { currentHost } from "./current-host.ts";
export type { HoldCodes, Host, HostFiles, HostProcesses, HostSockets, Mount } from "./host.ts";
