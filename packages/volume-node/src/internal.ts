export { type ExamineOptions, examineVolume } from "./doctor/examine-volume.ts";
export type { Finding } from "./doctor/finding.ts";
export { type LastingObjects, openLastingObjects } from "./objects/lasting-objects.ts";
export { openByPlan } from "./open-volume.ts";
export { type RepairParts, repairVolume } from "./repairing/repair-volume.ts";
export { shrinkFolder } from "./shrinking/shrink-folder.ts";
export { DeputyHost } from "./threads/server/deputy-host.ts";
export { ServerThread } from "./threads/server/server-thread.ts";
export { deletedBlocksOf, noteRelaxed } from "./volume.ts";
