export {
  DamagedObjectReport,
  type DamageStatus,
  type DatasetLoss,
  JournalReply,
  JournalRequest,
  SegmentLoss,
} from "./damage-messages.ts";
export { type BaseName, BaseTable } from "./datasets/base-table.ts";
export { DatasetMarks } from "./datasets/dataset-marks.ts";
export { VolumeStatfs } from "./datasets/dataset-messages.ts";
export { BaseRecord, DatasetLedger, DatasetRecord } from "./datasets/dataset-records.ts";
export { type DatasetPlace, DatasetTree, type NamedDataset } from "./datasets/dataset-tree.ts";
export { type SectionEntry, type SectionKey, TreeSection } from "./datasets/tree-section.ts";
export { DrainNotice } from "./drain-notice.ts";
export {
  CheckOutrunError,
  ClosedError,
  DeviceNotSharedError,
  EvictedError,
  type FenceRefusedCode,
  FenceRefusedError,
  FlushFailedError,
  NoSpaceError,
  type NoSpaceErrorCode,
  OpenTimeoutError,
  OperationRefusedError,
  OwnAddressError,
  SessionRefusedError,
  TooFewVotersError,
} from "./errors.ts";
export { type FormatOptions, formatVolume } from "./format-volume.ts";
export { VOLUME_FORMAT_HASH } from "./formats.ts";
export { VolumeGeometry } from "./geometry.ts";
export { GrowRefusedError } from "./growth-messages.ts";
export type { MemberScope } from "./item-owner-messages.ts";
export { type VolumeLayout, VolumeTooSmallError } from "./layout.ts";
export {
  ClusterActivity,
  type DatasetSize,
  Inventory,
  type MemberActivity,
  type ReplicationMark,
} from "./monitoring-messages.ts";
export { ProcessRecord } from "./process-record.ts";
export {
  FenceReply,
  LongWait,
  MemberStatus,
  type Operation,
  QuarantineStatus,
  StatusReply,
} from "./protocol.ts";
export { RecentError } from "./recent-error.ts";
export type { Suspect } from "./recorded-writers.ts";
export { LeaseRecord } from "./records/lease-record.ts";
export { MemberRecord, MemberRecords, NotGrantedError } from "./records/member-records.ts";
export { MemberTimes } from "./records/member-times.ts";
export { Evidence, type EvidenceKind, OwnerRecord } from "./records/owner-record.ts";
export { ReceiptRecord } from "./records/receipt-record.ts";
export { RenewIncompleteError, RenewRefusedError, type RenewReport } from "./renew-volume.ts";
export type { Respond } from "./respond.ts";
export { ServedRangeStatus } from "./served-status.ts";
export type { BlockUse, KeptBlocks, VolumeSizes } from "./sizes.ts";
export {
  FirstSuperBlock,
  readSuper,
  SuperBlock,
  type SuperReading,
  VolumeError,
  type VolumeErrorCode,
} from "./super-block.ts";
export type { MemberTiming, SomeTiming } from "./timing.ts";
export { type DatasetSpace, type SnapshotSpace, type StoreSpace, VolumeSpace } from "./volume-space.ts";
export { FirstVolumeState, OrphanedGrant, StoredExtent, VolumeState } from "./volume-state.ts";
