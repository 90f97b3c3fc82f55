export { ExtentError, FreeSpaceCorruptError, GrantExhaustedError } from "@holdfast/alloc-extent";
export { TreeCorruptError } from "@holdfast/btree";
export {
  type AnyChange,
  type AnyDataset,
  type BatchChanges,
  type Codec,
  Dataset,
  DecodingError,
  type EncodedChange,
  type EncodedDataset,
  type EncodedEntry,
  type EncodedSnapshot,
  type EncodedTransaction,
  type Snapshot,
  type TransactionPart,
  type VolumeChange,
  type VolumeTransaction,
} from "@holdfast/datasets";
export {
  type BookmarkInfo,
  type Bytes,
  type Change,
  type ChangedEntry,
  type ChangesEstimate,
  type ChangesOptions,
  type CloneOptions,
  CounterError,
  type CreateDatasetOptions,
  type DatasetCallOptions,
  DatasetDestroyedError,
  DatasetError,
  type DatasetInfo,
  type DatasetInfosOptions,
  type DatasetProperties,
  DatasetReadOnlyError,
  type DatasetScanOptions as ScanOptions,
  DatasetStateError,
  type DestroyDatasetOptions,
  type DestroySnapshotOptions,
  type Entry,
  type IdentityOptions,
  type ItemLifetime,
  type ItemOwner,
  type ItemRangeOptions,
  type LifetimeOptions,
  type PromoteOptions,
  type PutOptions as ItemPutOptions,
  type RenameDatasetOptions,
  type RestoreProgress,
  type RollbackOptions,
  SnapshotError,
  type SnapshotInfo,
  type SnapshotOptions,
  type Watcher,
  type WatchEvent,
  WatchExpiredError,
  type WatchOptions,
  type WriteBan,
  type WriteOptions,
} from "@holdfast/item-store";
export {
  CorruptionError,
  DeposedError,
  DeviceStalledError,
  ElectionDeviceError,
  RecordWriteError,
  ResignedError,
  SplitterReadError,
  SplitterWriteError,
  TermsExhaustedError,
} from "@holdfast/quorum";
export { StaleSegmentError } from "@holdfast/segment";
export {
  type CompactorLimits,
  DEFAULT_COMPACTOR_LIMITS,
  NoSpareError,
  ServerStoppedError,
} from "@holdfast/server";
export {
  CheckOutrunError,
  ClosedError,
  type ClusterActivity,
  type DamageStatus,
  type DatasetLoss,
  type DatasetSpace,
  DeviceNotSharedError,
  EvictedError,
  type FenceRefusedCode,
  FenceRefusedError,
  FenceReply,
  FirstSuperBlock,
  FlushFailedError,
  type FormatOptions,
  formatVolume,
  GrowRefusedError,
  type Inventory,
  type LongWait,
  type MemberActivity,
  MemberStatus,
  type MemberTiming,
  NoSpaceError,
  type NoSpaceErrorCode,
  NotGrantedError,
  OpenTimeoutError,
  OperationRefusedError,
  OwnAddressError,
  ProcessRecord,
  QuarantineStatus,
  type RecentError,
  RenewIncompleteError,
  RenewRefusedError,
  type SegmentLoss,
  SessionRefusedError,
  type SnapshotSpace,
  StatusReply,
  type StoreSpace,
  SuperBlock,
  type Suspect,
  TooFewVotersError,
  VolumeError,
  type VolumeErrorCode,
  VolumeSpace,
  type VolumeStatfs,
  VolumeTooSmallError,
} from "@holdfast/volume";
export {
  BackupError,
  type BackupErrorCode,
  type BackupInfo,
  type BackupOptions,
  type SkippedDamage,
} from "./backup/backup-types.ts";
export type { MergeRunner } from "./manifest/compaction-worker.ts";
export { DeviceRolledBackError } from "@holdfast/quorum";
export type { SpaceOptions } from "./space/space-reader.ts";
export type { FirstFences } from "./wiring/member-options.ts";
export { EndedMembers } from "./leaving/ended-members.ts";
export { VolumeEndpointError } from "@holdfast/volume-endpoint";
export type { EndpointOptions, VolumeEndpoint } from "@holdfast/volume-endpoint";
export { WrongDigestError } from "@holdfast/caches";
export { CloseTimeoutError } from "./leaving/leaving.ts";
export type { NamedLocks } from "./locks/named-locks.ts";
export { type CloseOptions, Member, type MemberReport, openMember } from "./wiring/member.ts";
export type { Grower, OpenMemberOptions, Standing } from "./wiring/member-options.ts";
export type { FenceOptions, TuneChange } from "./wiring/operator-arguments.ts";
export { Receipts } from "./receipts/receipts.ts";
export { ReceiveError, type ReceiveErrorCode } from "./receiving/errors.ts";
export type { Receiving } from "./receiving/receiving.ts";
export type {
  AcceptOptions,
  PartialStream,
  ReceivedChange,
  ReceiveLimits,
  ReceiveOptions,
  Receiver,
} from "@holdfast/volume-endpoint";
export { ReadOnlyError } from "./at-rest/item-store-at-rest.ts";
export { NoRestError } from "./at-rest/volume-at-rest.ts";
