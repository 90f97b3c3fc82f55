export type {
  CheckCounts,
  CheckOptions,
  CheckProgress,
  CheckReport,
  DamagedItems,
  DamagedObject,
  Finding,
} from "@holdfast/check";
export type {
  Cancellation,
  Logger,
  Origin,
  OriginEntry,
  OriginHeaders,
  OriginListOptions,
  OriginObject,
  SignalOptions,
} from "@holdfast/environment";
export {
  type AllocateIdsOptions,
  type AnyChange,
  type AnyDataset,
  type BatchChanges,
  type BookmarkInfo,
  type Bytes,
  type Change,
  type ChangedEntry,
  type ChangesEstimate,
  type ChangesOptions,
  type CloneOptions,
  type Codec,
  type CreateDatasetOptions,
  Dataset,
  type DatasetCallOptions,
  type DatasetInfo,
  type DatasetInfosOptions,
  type DatasetProperties,
  type DatasetTransaction,
  type DestroyDatasetOptions,
  type DestroySnapshotOptions,
  type EncodedChange,
  type EncodedDataset,
  type EncodedEntry,
  type EncodedSnapshot,
  type EncodedTransaction,
  type Entry,
  type IdentityOptions,
  type ItemLifetime,
  type ItemOwner,
  type PutOptions as ItemPutOptions,
  type ItemRangeOptions,
  type LifetimeOptions,
  type LostItems,
  type PastOptions,
  type RenameDatasetOptions,
  type RestoreProgress,
  type RollbackOptions,
  type DatasetScanOptions as ScanOptions,
  type Snapshot,
  type SnapshotInfo,
  type SnapshotOptions,
  type TransactionPart,
  type VolumeChange,
  type VolumeTransaction,
  type Watcher,
  type WatchEvent,
  type WatchOptions,
  type WriteBan,
  type WriteOptions,
} from "@holdfast/item-store";
export type {
  LeaderOptions,
  ListLocksOptions,
  Lock,
  LockOptions,
  TryLockOptions,
} from "@holdfast/lock-client";
export type { LockList } from "@holdfast/lock-protocol";
export type {
  BackupInfo,
  BackupOptions,
  CloseOptions,
  EndpointOptions,
  FenceOptions,
  MemberReport,
  SkippedDamage,
  SpaceOptions,
  TuneChange,
  VolumeEndpoint,
} from "@holdfast/member";
export {
  type AppendOptions,
  type CacheStatus,
  type CacheWait,
  type DeleteOptions,
  type FetchOptions,
  type FillOptions,
  type FolderEntry,
  type ListFolderOptions,
  type ListObjectsOptions,
  type ObjectInfo,
  type ObjectProgress,
  objectReference,
  type ObjectReference,
  type ObjectSource,
  type ObjectStore,
  type ObjectStoreInfo,
  type ObjectStoreOptions,
  type OpenObject,
  type OpenObjectOptions,
  parseObjectReference,
  type PutOptions,
  type RangeOptions,
  type ReadOptions,
  type WaitOptions,
  type WarmOptions,
} from "@holdfast/object-store";
export {
  directoryOrigin,
  type DirectoryOriginOptions,
  type HttpOriginOptions,
  s3Origin,
  type S3OriginOptions,
} from "@holdfast/origins";
export { httpOrigin } from "./volume/origins/http-origin.ts";
export type {
  DamageStatus,
  DatasetLoss,
  DatasetSpace,
  FenceReply,
  MemberTiming,
  RecentError,
  RenewReport,
  SnapshotSpace,
  SomeTiming,
  StatusReply,
  StoreSpace,
  VolumeSpace,
  VolumeStatfs,
} from "@holdfast/volume";
export type {
  AllowedClient,
  ClientService,
  ConnectOptions,
  RemoteChange,
  RemoteDataset,
  RemoteItems,
  RemoteTransaction,
  RemoteVolume,
  ServeClientsOptions,
} from "@holdfast/remote";
export type { Access, AccessFence, AccessScan } from "./access/access.ts";
export { makeClientKey } from "./access/client-key.ts";
export { connectToMember } from "./access/connect-to-member.ts";
export { connect } from "./access/connect.ts";
export { createObjectHandler } from "./http/object-handler.ts";
export type { ObjectHandlerOptions } from "./http/responder.ts";
export { createStatusHandler, type ShownDatabase } from "./http/status/status-handler.ts";
export type { StatusHandlerOptions } from "./http/status/status-site.ts";
export type { ItemChange } from "./open/arguments.ts";
export type { SavedBackup, SaveOptions } from "./open/backup.ts";
export type { Database, DatabaseListener } from "./open/database.ts";
export * from "./open/error-classes.ts";
export { type ErrorCode, isHoldfastError } from "./open/error-code.ts";
export type { Items, KeyWatchOptions } from "./open/items.ts";
export {
  type LastingDataset,
  type LastingDatasetOptions,
  openLastingDataset,
} from "./open/lasting-dataset.ts";
export type { Durability } from "@holdfast/item-store";
export type { DatasetUsage } from "./open/transaction-types.ts";
export type { DatabaseLock, Lead } from "./open/database-lock.ts";
export type { LeadOptions, TakeLockOptions } from "./open/locks.ts";
export { CallLine, type CallKeys, WriteLanes, type ReadTurn } from "./open/order/call-line.ts";
export type { Objects, ObjectsOptions } from "./open/objects.ts";
export { open } from "./open/open.ts";
export type {
  CountOptions,
  ItemsOptions,
  KeyRangeOptions,
  ItemLifetimeOptions,
  MemberOptions,
  OpenOptions,
  SetOptions,
  ValueEncoding,
  WhenFull,
  DurabilityOptions,
  PageOptions,
  TimedCountOptions,
} from "./open/options.ts";
export type { TimedCount } from "./open/writes.ts";
export type { PastItems } from "./open/past.ts";
export type { AddedJob } from "./open/queue/new-job.ts";
export type { WorkerEvents } from "./open/queue/announcer.ts";
export type { JobEvents } from "./open/queue/event-streams.ts";
export type { DelayOptions } from "./open/queue/handler-errors.ts";
export type { ActiveJob, ActiveJobHandler, Job, JobHandler } from "./open/queue/job.ts";
export type {
  AddJobOptions,
  FailedJobsOptions,
  JobEventsOptions,
  JobOptions,
  JobRules,
  ListJobsOptions,
  QueueOptions,
  ScheduleOptions,
  WorkOptions,
} from "./open/queue/options.ts";
export type {
  JobCounts,
  JobEvent,
  JobInfo,
  JobPage,
  JobState,
  KeepRule,
  QueueLimits,
  RateLimit,
  ScheduleInfo,
} from "@holdfast/job-queue";
export type { FailedJob, Queue, QueueTransaction } from "./open/queue/queue.ts";
export type { QueueWorker } from "./open/queue/worker.ts";
export type { DatabaseEvents } from "./open/shared-volume.ts";
export type { Joinable, Transaction } from "./open/transaction-types.ts";
export { checkVolume } from "./volume/checking/check-volume.ts";
export type { GrowOptions, GrowReport } from "./volume/growing/grow-options.ts";
export { makeVolume, type MakeVolumeOptions } from "./volume/make-volume.ts";
export type { ProcessDurability } from "./volume/monitoring/durability.ts";
export type { DatabaseStatus, ProcessStatus } from "./volume/monitoring/health.ts";
export type { Overview } from "./volume/monitoring/overview.ts";
export type { QueueStatus } from "./volume/monitoring/queues.ts";
export { openVolume, type OpenVolumeOptions } from "./volume/open-volume.ts";
export { Volume } from "./volume/volume.ts";
export { openOrigin } from "./volume/origins/open-origin.ts";
export { volumeOrigin } from "./volume/origins/volume-origin.ts";
export type { RepairOptions, RepairReport } from "./volume/repairing/repair-types.ts";
export { restoreVolume, type RestoreVolumeOptions, verifyBackup } from "./volume/restore-volume.ts";
export { renewTerms, type RenewTermsOptions } from "./volume/fencing/renew-terms.ts";
export * from "./deprecated.ts";
