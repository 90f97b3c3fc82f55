export {
  type CallTarget,
  CallTelemetry,
  type TelemetryApi,
  type TracedCall,
} from "./monitoring/call-telemetry.ts";
export { findTelemetry } from "./monitoring/find-telemetry.ts";
export { type LastingObjects, openLastingObjects } from "./objects/lasting-objects.ts";
export { openByPlan } from "./open-volume.ts";
export { type RepairParts, repairVolume } from "./repairing/repair-volume.ts";
export { shrinkFolder } from "./shrinking/shrink-folder.ts";
export { DeputyHost } from "./threads/server/deputy-host.ts";
export { ServerThread } from "./threads/server/server-thread.ts";
export { VolumePort } from "./volume-port.ts";
export { makerPorts } from "./maker-ports.ts";
export { isCachedFolder } from "./node-member.ts";
export { type MomentOutline, restoreVolumeBy } from "./restore-volume.ts";
export { flushBackup } from "./flush-backup.ts";
export { InUseError } from "./files/in-use-error.ts";
export { findUnseenUser } from "./files/volume-users.ts";
export { resolveListenAddress } from "./addresses/auto-address.ts";
export { fenceTextOf } from "./fencing/open-fence.ts";
export { checkListenAddress } from "./listen-address.ts";
export type { OpenedVolume } from "./node-member.ts";
