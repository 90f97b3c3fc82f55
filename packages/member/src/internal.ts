/* For the packages of this repository: all names that this package declares. Any release may change the undocumented ones. */
export { type SpaceOptions, spaceOptionsOf } from "./space/space-reader.ts";
export * from "./backup/backup-types.ts";
export { readBackup } from "./backup/backup-reader.ts";
export { VolumeCopy } from "./restoring/volume-copy.ts";
export { formatFilled } from "./restoring/format-filled.ts";
export type { Continuation } from "./restoring/continuation.ts";
export { type RestoreEnd, restoreBackup } from "./restoring/restore-backup.ts";
export * from "./fencing/confirm-ends.ts";
export * from "./fencing/unconfirmed-ends.ts";
export { CloseTimeoutError } from "./leaving/leaving.ts";
export * from "./wiring/member.ts";
export * from "./wiring/member-options.ts";
export {
  type FenceOptions,
  fenceOptionsOf,
  type TuneChange,
  tuneRequestOf,
} from "./wiring/operator-arguments.ts";
export type { MemberCalls } from "./at-rest/member-calls.ts";
export * from "./at-rest/read-only-member.ts";
export * from "./at-rest/volume-at-rest.ts";
export { checkedStore } from "./objects/checked-store.ts";
export * as OBJECT_OPTIONS from "./objects/object-options.ts";
export { EndedMembers } from "./leaving/ended-members.ts";
export { Receipts } from "./receipts/receipts.ts";
export { UploadTrail } from "./receipts/upload-trail.ts";
export type { DamageCalls } from "./at-rest/damage-at-rest.ts";
export { damageOfEvicted, type JournalLoss, journalLosses } from "./at-rest/damaged-journals.ts";
export { PRESENT } from "./at-rest/past-at-rest.ts";
export type { Awaited } from "./status/awaited-server.ts";
export { BACKUP_OPTIONS, backupFrames, restoreBytesOf } from "./backup/write-backup.ts";
export { BackupBegin, BackupFrame, SavedDataset, SavedStore } from "./backup/backup-format.ts";
export type { BackupSender } from "./backup/backup-link.ts";
export type { BackupParts } from "./backup/backup-parts.ts";
export type { MemberWaits, Obstacle, WaitObserver } from "./status/member-waits.ts";
export { FormatWatch, olderProcessesIn } from "./link/format-watch.ts";
