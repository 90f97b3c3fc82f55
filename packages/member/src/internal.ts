/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export type { MergeRunner } from "./client/compaction-worker.ts";
export { type SpaceOptions, spaceOptionsOf } from "./client/space-reader.ts";
export * from "./backup/backup-types.ts";
export { HintNote } from "@holdfast/quorum";
export { readBackup } from "./backup/backup-reader.ts";
export { VolumeCopy } from "./backup/volume-copy.ts";
export { restoreBackup } from "./backup/restore-backup.ts";
export { VolumeEndpointError } from "./endpoint/endpoint-error.ts";
export * from "./endpoint/endpoint-options.ts";
export type { NamedLocks } from "./locks/named-locks.ts";
export * from "./confirm-ends.ts";
export * from "./lower-errors.ts";
export * from "./unconfirmed-ends.ts";
export { DeviceRolledBackError } from "./client/newest-seen.ts";
export { WrongDigestError } from "./filling/failures.ts";
export {
  type DatasetTreeEntry,
  datasetTreeEntry,
  type VolumeStatfs,
  type DatasetSpace,
  type SnapshotSpace,
  type StoreSpace,
  VolumeSpace,
} from "@holdfast/volume/internal";
export {
  blockCountOf,
  GrowRefusedError,
  GROWTH_BLOCKS_MIN,
  readCurrentCommit,
  truncationOf,
} from "@holdfast/volume/internal";
export { CloseTimeoutError } from "./leaving.ts";
export * from "./member.ts";
export * from "./member-options.ts";
export type { OriginOpeners } from "./filling/filling.ts";
export { type FenceOptions, fenceOptionsOf, type TuneChange, tuneRequestOf } from "./operator-arguments.ts";
export type { MemberCalls } from "./resting/member-calls.ts";
export * from "./resting/read-only-member.ts";
export * from "./resting/volume-at-rest.ts";
export {
  type Bytes,
  CATALOG,
  Catalog,
  CatalogEntry,
  type Change,
  type Codec,
  CounterError,
  DecodingError,
  type EncodedChange,
  type EncodedDataset,
  type EncodedEntry,
  type EncodedSnapshot,
  type EncodedTransaction,
  type ItemLifetime,
  type ItemOwner,
  type ItemRangeOptions,
  type LifetimeOptions,
  type PutOptions as ItemPutOptions,
  type WriteOptions,
  Dataset,
  DatasetDestroyedError,
  DatasetError,
  type CreateDatasetOptions,
  type DatasetInfo,
  type DatasetInfosOptions,
  type DatasetCallOptions,
  type DestroyDatasetOptions,
  type RenameDatasetOptions,
  type DatasetProperties,
  DatasetReadOnlyError,
  DatasetStateError,
  type WriteBan,
  type DatasetStore,
  type DatasetTransaction,
  type TransactionPart,
  type AnyChange,
  type AnyDataset,
  type BatchChanges,
  type VolumeChange,
  type VolumeTransaction,
  type BookmarkInfo,
  type ChangedEntry,
  type ChangesEstimate,
  type ChangesOptions,
  type DestroySnapshotOptions,
  type IdentityOptions,
  type PastOptions,
  type Snapshot,
  SnapshotError,
  type Watcher,
  type WatchEvent,
  WatchExpiredError,
  type WatchOptions,
  type SnapshotInfo,
  type SnapshotOptions,
  type Entry,
  MAIN_DATASET,
  MAIN_DATASET_NAME,
  type DatasetScanOptions as ScanOptions,
  refuseForeignBounds,
  refuseMisnamedValue,
} from "@holdfast/item-store/internal";
export {
  ClosedError,
  Command,
  DATA_BLOCKS_MIN,
  DEFAULT_MEMBER_TIMING,
  DeviceComparison,
  EMPTY_STATE,
  EVIDENCE_DETAIL_BYTES_MAX,
  DeviceNotSharedError,
  EvictedError,
  Evidence,
  type EvidenceKind,
  FIRST_FORMAT_HASH,
  FIRST_FORMAT_VERSION,
  FIRST_RELEASE,
  FORMAT_VERSION,
  type FenceRefusedCode,
  FenceRefusedError,
  FenceReply,
  FenceRequest,
  type LongWait,
  longWaitText,
  FirstSuperBlock,
  FirstVolumeState,
  FlushFailedError,
  type FormatOptions,
  GRANTS_PER_COMMIT,
  HINTS_BLOCK,
  HINTS_COUNT,
  type LivingVoter,
  MESSAGE_FORMATS,
  MESSAGE_FORMAT_HASH,
  METADATA_GRANTS_MAX,
  type MemberProcess,
  LeaseRecord,
  ReceiptRecord,
  MemberRecord,
  MemberRecords,
  MemberStatus,
  type MemberTiming,
  NO_EVIDENCE,
  NO_PROCESS,
  NoSpaceError,
  type NoSpaceErrorCode,
  RELEASE,
  NodeBatch,
  NodeStore,
  NotGrantedError,
  ORPHANS_MAX,
  OpenTimeoutError,
  OperationRefusedError,
  OrphanedGrant,
  OwnAddressError,
  OwnerRecord,
  ProcessMessage,
  ProcessRecord,
  QuarantineStatus,
  RELEASE_BYTES_MAX,
  type RenewOptions,
  RenewIncompleteError,
  RenewRefusedError,
  type RenewReport,
  SPARES_MAX,
  SUPER_BLOCK,
  SessionRefusedError,
  StatusReply,
  StoredExtent,
  SuperBlock,
  type SuperReading,
  type Suspect,
  TERMS_MIN,
  TicketMark,
  TooFewVotersError,
  TuneRequest,
  UNKNOWN_OWNER,
  VOLUME_BYTES_MIN,
  VOLUME_FORMATS,
  VOLUME_FORMAT_HASH,
  VOTES_MAX,
  VolumeError,
  type VolumeErrorCode,
  type VolumeLayout,
  VolumeState,
  VolumeTooSmallError,
  canJudge,
  checkTiming,
  completeTiming,
  type SomeTiming,
  checkVotes,
  evictGenerationOf,
  fenceRefused,
  fenceRemedy,
  needsRenewal,
  formatVolume,
  isProvenGone,
  layoutFor,
  leaseIsOverMs,
  livingVoters,
  type RecentError,
  type WatchPorts,
  newerFormatError,
  ownProcess,
  ownerOf,
  quorumRegionOf,
  readSuper,
  readSuperToRenew,
  renewVolume,
  sealSuper,
  sizesFor,
  wallTime,
  willSeeEnd,
} from "@holdfast/volume/internal";
export {
  type CompactorLimits,
  DEFAULT_COMPACTOR_LIMITS,
  NOBODY,
  streamPair,
} from "@holdfast/server/internal";
export {
  type ClusterActivity,
  type Inventory,
  INVENTORY_ROWS_MAX,
  type MemberActivity,
} from "@holdfast/volume/internal";
export { loadBackup, loadEndpoint, loadObjects, loadStoreParts } from "./loaders.ts";
export { checkedStore } from "./objects/checked-store.ts";
export { readByName, streamByName } from "./objects/whole-reads.ts";
export type { CloneOptions, RestoreProgress, RollbackOptions } from "@holdfast/item-store/internal";
export { ReceiveError, type ReceiveErrorCode } from "./receiving/errors.ts";
export type { Receiving } from "./receiving/receiving.ts";
export type * from "./receiving/types.ts";
export { EndedMembers } from "./draining/ended-members.ts";
export { Receipts } from "./receipts/receipts.ts";
export { UploadTrail } from "./receipts/upload-trail.ts";
export type { DamageStatus, DatasetLoss, SegmentLoss } from "@holdfast/volume/internal";
export type { SkippedDamage } from "./backup/backup-types.ts";
export type { DamageCalls } from "./resting/damage-at-rest.ts";
export { damageOfEvicted, type JournalLoss, journalLosses } from "./resting/damaged-journals.ts";
export { PRESENT } from "./resting/past-at-rest.ts";
export { openSalvaged } from "./resting/read-only-member.ts";
export type { Awaited } from "./awaited-server.ts";
