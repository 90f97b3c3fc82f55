export { OPEN_SEGMENTS_MAX, type ReadCacheLimits } from "./caching/read-cache-budget.ts";
export { CACHE_BYTES_MIN } from "./caching/read-cache-pool.ts";
export {
  DatasetDestroyedError,
  DatasetError,
  DatasetReadOnlyError,
  type DatasetStateCode,
  DatasetStateError,
  SupersededError,
} from "./errors/dataset-errors.ts";
export type {
  CreateDatasetOptions,
  AllocateIdsOptions,
  DatasetCallOptions,
  DatasetInfo,
  DatasetInfosOptions,
  DatasetProperties,
  PromoteOptions,
  DestroyDatasetOptions,
  RenameDatasetOptions,
  WriteBan,
} from "./types/datasets.ts";
export type {
  Bytes,
  Change,
  Entry,
  ItemRangeOptions,
  LostItems,
  ScanItem,
  ScanOptions as DatasetScanOptions,
} from "./types/items.ts";
export type { DatasetDirectory, DatasetEditor, OpenedDataset } from "./ports/directory.ts";
export {
  CommitQueueFullError,
  ConflictError,
  JournalDamagedError,
  JournalLostError,
  JournalWriteError,
  KeyTooLongError,
  ManifestDamagedError,
  OutcomeUnknownError,
  ScanExpiredError,
  SpaceFragmentedError,
  StoreClosedError,
  TransactionTooLargeError,
  ValueTooLongError,
} from "./errors/store-errors.ts";
export { FollowReply, FollowRequest, LookReply, LookRequest } from "./ports/follow-messages.ts";
export type { FollowPorts } from "./ports/follow-ports.ts";
export { COMMIT_QUEUE_BYTES_MAX, GROUP_BYTES_MAX } from "./writing/group-commit.ts";
export type { Durability, Operation } from "./types/operation.ts";
export { ItemTable } from "./memtable/item-table.ts";
export { JOURNAL_ENTRY_BYTES_MAX } from "./journal/journal-format.ts";
export { JOURNAL_HALF_BLOCKS_MIN } from "./journal/journal.ts";
export { JournalHalf, JournalRegion } from "./types/journal-region.ts";
export type {
  Census,
  EntryLifetime,
  ItemLifetime,
  ItemOwner,
  LifetimeOptions,
  LifetimePorts,
  Owners,
  PutOptions,
  WriteOptions,
} from "./types/lifetimes.ts";
export { type CachedRange, LOCK_FAMILIES_MAX, LockRanges } from "./keys/lock-ranges.ts";
export { MEMTABLE_BYTES_MAX } from "./flushing/memtables.ts";
export { CallMeter, type EndedCall } from "./metering/call-meter.ts";
export { CALL_KINDS, type CallKind, type Durations, type Tally } from "./metering/tally.ts";
export { SCAN_PAGE_BYTES_MAX, SCAN_PAGE_ITEMS_MAX } from "./reading/page.ts";
export { SnapshotError, type SnapshotErrorCode } from "./errors/past-errors.ts";
export { PastItems } from "./past/past-items.ts";
export type { PastWalk } from "./past/estimate.ts";
export type { Past } from "./past/past.ts";
export type { OpenedBase, PastDataset, PastPorts, WantedBase } from "./ports/past-ports.ts";
export type {
  BookmarkInfo,
  ChangedEntry,
  ChangesEstimate,
  ChangesOptions,
  DestroySnapshotOptions,
  IdentityOptions,
  SnapshotInfo,
  SnapshotOptions,
} from "./types/past.ts";
export type {
  ItemStoreExtent,
  ItemStoreLease,
  ItemStoreLockHold,
  ItemStoreLocks,
  ItemStorePool,
  ItemStoreServer,
  ItemStoreSpace,
  StorePorts,
} from "./ports/item-store-ports.ts";
export {
  CACHE_GENERATIONS_MAX,
  type Lookup,
  READ_CACHE_BYTES_MAX,
  ReadCache,
  UNKNOWN,
} from "./caching/read-cache.ts";
export type { JournalEnd, Receipt } from "./ports/receipt.ts";
export { type JournalReplay, type ReplayedJournal, replayJournal } from "./journal/replay.ts";
export type {
  CloneOptions,
  Restore,
  RestoreProgress,
  RollbackOptions,
  SortedRunItem,
  SortedRunSink,
} from "./types/restoring.ts";
export type { ScanOptions } from "./scans/scan.ts";
export type { OperationCaller, OperationExecutor } from "./ports/executor-port.ts";
export {
  OperateReply,
  OperateRequest,
  type RangePart,
  type Shipment,
  type ShipmentResult,
} from "./ports/served-messages.ts";
export { FLUSH_FAILURES_MAX, SHORTAGE_PATIENCE } from "./flushing/shortage.ts";
export { TableCursor } from "./memtable/table-cursor.ts";
export {
  type LivingTransaction,
  type Transaction,
  TRANSACTION_ATTEMPTS_MAX,
  TRANSACTION_READS_MAX,
  type TransactionCursor,
} from "./transactions/transaction.ts";
export { datasetRange, userKey, userKeyBytes } from "./keys/user-key.ts";
export { CounterError } from "./transactions/counter-steps.ts";
export { WatchExpiredError, type WatchExpiry } from "./errors/watch-errors.ts";
export type {
  AbortOptions,
  LogPosition,
  LogSpan,
  PlacedRow,
  Watcher,
  WatchEvent,
  WatchOptions,
} from "./types/watch.ts";
export type { LogAnswer, LogProblem, WatchPorts } from "./ports/watch-ports.ts";
export { type SegmentTarget, TABLE_SEGMENTS_MAX, writeSegments } from "./flushing/write-segments.ts";
