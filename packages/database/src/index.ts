export type { ItemChange } from "./items/arguments.ts";
export type { SavedBackup, SaveOptions } from "./backup/backup.ts";
export { connect, type RemoteVolume } from "./client/remote-volume.ts";
export type { RemoteCollection, RemoteTransaction } from "./client/types.ts";
export type {
  Collection,
  CollectionDeclaration,
  CollectionDeclarations,
  CollectionOptions,
  CollectionRehearsals,
  CollectionsOptions,
  DryRunOptions,
  IndexesOf,
  RecordOf,
} from "./collection/types.ts";
export type { DatabaseLock, Lead } from "./locks/database-lock.ts";
export type { Database, DatabaseListener } from "./handle/database.ts";
export { type ErrorCode, isHoldfastError, type OperatingError } from "./calls/error-code.ts";
export { LocationError } from "./opening/errors.ts";
export type { Items, KeyWatchOptions } from "./items/items.ts";
export {
  type LastingDataset,
  type LastingDatasetOptions,
  openLastingDataset,
} from "./opening/lasting-dataset.ts";
export { DatasetFullError } from "./limits/errors.ts";
export type { LeadOptions, TakeLockOptions } from "./locks/locks.ts";
export type { Objects, ObjectsOptions } from "./objects/objects.ts";
export { open } from "./opening/open.ts";
export type {
  CountOptions,
  DurabilityOptions,
  ExpiringCountOptions,
  ItemLifetimeOptions,
  ItemsOptions,
  KeyRangeOptions,
  MemberOptions,
  OpenOptions,
  PageOptions,
  SetOptions,
  TimedCountOptions,
  WhenFull,
} from "./calls/options.ts";
export { type CallKeys, CallLine, type ReadTurn, WriteQueues } from "./order/call-line.ts";
export type { PastItems } from "./items/past.ts";
export type { WorkerEvents } from "./queue/announcer.ts";
export type { JobEvents } from "./queue/event-streams.ts";
export {
  DelayedError,
  type DelayOptions,
  RateLimitError,
  UnrecoverableError,
} from "./queue/handler-errors.ts";
export type { ActiveJob, ActiveJobHandler, Job, JobHandler } from "./queue/job.ts";
export type { AddedJob } from "./queue/new-job.ts";
export type {
  AddJobOptions,
  CleanJobsOptions,
  FailedJobsOptions,
  JobEventsOptions,
  JobOptions,
  JobRules,
  ListJobsOptions,
  QueueOptions,
  ScheduleOptions,
  WorkOptions,
} from "./queue/options.ts";
export type { FailedJob, Queue, QueueTransaction } from "./queue/queue.ts";
export type { QueueWorker } from "./queue/worker.ts";
export type { DatabaseEvents } from "./opening/shared-volume.ts";
export type { DatasetUsage, ItemsHandle, Joinable, Transaction } from "./transactions/transaction-types.ts";
export type { ExpiringCount, TimedCount } from "./items/writes.ts";
export type { ContinuousBackupOptions } from "./backup/backup-option.ts";
