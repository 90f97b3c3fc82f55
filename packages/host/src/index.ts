export { currentHost } from "./current-host.ts";
export type { Host, HostFiles, HostProcesses, HostSockets, Mount } from "./host.ts";
