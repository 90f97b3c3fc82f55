/*
 * The entry point for the other packages of this repository. It also exports undocumented names, which any release may
 * change.
 */
export * from "./errors/store-errors.ts";
export { COMMIT_QUEUE_BYTES_MAX, GROUP_BYTES_MAX, GroupCommit } from "./writing/group-commit.ts";
export * from "./types/operation.ts";
export { ItemsAtRest, type ItemsAtRestOptions } from "./store/items-at-rest.ts";
export { ARENA_CHUNK_BYTES } from "./memtable/arena.ts";
export { LONG_VALUE_BYTES_MAX } from "@holdfast/segment/internal";
export { checkStoredLength, takesLongValues } from "./keys/value-limit.ts";
export { bytesOfName, keyName, rangeName, rangeNames } from "./keys/key-names.ts";
export { ItemTable, type ReadViewTable, ROW_BYTES } from "./memtable/item-table.ts";
export * from "./journal/journal.ts";
export { JournalHalf, JournalRegion } from "./types/journal-region.ts";
export * from "./journal/journal-format.ts";
export { ALL_KEYS, hullOf, overlapOf, passed, rest } from "./keys/key-ranges.ts";
export * from "./keys/lock-ranges.ts";
export * from "./lifetimes/lifetime-arguments.ts";
export { storedValueOf, userValueOf } from "./lifetimes/stored-value.ts";
export type * from "./types/lifetimes.ts";
export * from "./transactions/counter-steps.ts";
export * from "./handles/ranges.ts";
export { onBorrowing } from "@holdfast/segment/internal";
export { MEMTABLE_BYTES_MAX, Memtables, type WriteBudget } from "./flushing/memtables.ts";
export { HEAP_ARRAY_BYTES_MAX, SCAN_PAGE_BYTES_MAX, SCAN_PAGE_ITEMS_MAX } from "./reading/page.ts";
export type { ItemRangeOptions, LostItems, ScanItem } from "./types/items.ts";
export * from "./past/arguments.ts";
export * from "./errors/past-errors.ts";
export { Past } from "./past/past.ts";
export * from "./past/past-items.ts";
export type * from "./past/estimate.ts";
export type * from "./ports/past-ports.ts";
export type * from "./types/past.ts";
export type * from "./ports/item-store-ports.ts";
export * from "./caching/read-cache.ts";
export {
  isUnreadableJournal,
  type JournalReplay,
  type ReplayedJournal,
  replayJournal,
  verifyJournal,
} from "./journal/replay.ts";
export { isEntryWritten } from "./journal/next-entries.ts";
export type { JournalEnd, Receipt } from "./ports/receipt.ts";
export type { Scan, ScanOptions } from "./scans/scan.ts";
export type { OperationCaller, OperationExecutor } from "./ports/executor-port.ts";
export * from "./ports/served-messages.ts";
export { keysOfSpan, placeOfLock, spanLockOf } from "./ports/span-names.ts";
export * from "./ports/follow-messages.ts";
export type { FollowPorts } from "./ports/follow-ports.ts";
export { partHas, partLockName, partOfLock } from "./ports/part-names.ts";
export * from "./ports/outcome-slots.ts";
export * from "./caching/read-cache-budget.ts";
export { CACHE_BYTES_MIN, ReadCachePool } from "./caching/read-cache-pool.ts";
export * from "./flushing/shortage.ts";
export { TableCursor, type TableRows } from "./memtable/table-cursor.ts";
export * from "./transactions/transaction.ts";
export * from "./keys/user-key.ts";
export { type SegmentTarget, TABLE_SEGMENTS_MAX, writeSegments } from "./flushing/write-segments.ts";
export * from "./errors/watch-errors.ts";
export { isPlaceIn, LOG_ZONE, logKey, LogRow, placeOfKey } from "./watch/log-format.ts";
export * from "./watch/paged-watcher.ts";
export * from "./ports/watch-ports.ts";
export { parsePosition } from "./watch/position.ts";
export * from "./watch/when-aborted.ts";
export type * from "./types/watch.ts";
export * from "./handles/dataset-arguments.ts";
export * from "./errors/dataset-errors.ts";
export { datasetOfGate, datasetOfItemLock, gateLockOf, itemLockOf } from "./keys/dataset-locks.ts";
export type * from "./ports/directory.ts";
export type * from "./handles/items-port.ts";
export { pastOf } from "./past/past.ts";
export { watchDataset } from "./watch/watch-dataset.ts";
export { itemsOf, ownEntryOf, type Pages, pagesOf, type ScanWays } from "./scans/scan-steps.ts";
export { isWaiting, type ScanAttempt, ShortPass, type ShortScan } from "./scans/short-scan.ts";
export { type Row, type RowCursor, VisitedRows } from "./scans/visited-rows.ts";
export * from "./handles/dataset-port.ts";
export { runAttempts, TransactionAttempt, TransactionPort } from "./handles/transaction-port.ts";
export { checkTextOrBytes, planOf, scanOptionsOf, type ScanPlan } from "./handles/scan-options.ts";
export type { Bytes, Change, Entry, ScanOptions as DatasetScanOptions } from "./types/items.ts";
export type * from "./types/datasets.ts";
export * from "./keys/dataset-names.ts";
export {
  areSnapshotsAllowed,
  BOOKMARKS_MAX,
  HOLDS_MAX,
  isCopySnapshot,
  isTemporarySnapshot,
  SNAPSHOT_DATASETS_MAX,
  SNAPSHOTS_MAX,
  TEMPORARY_SNAPSHOTS_MAX,
  temporarySnapshotName,
} from "./keys/snapshot-limits.ts";
export type * from "./types/restoring.ts";
export { CallMeter, type EndedCall } from "./metering/call-meter.ts";
export * from "./metering/tally.ts";
export { lostItemsText } from "./errors/lost-items.ts";
export { lostItemsOf } from "./damage/user-keys.ts";
export { shownKey } from "./errors/shown-key.ts";
export { type JournalGap, type SalvagedJournal, salvageJournal } from "./damage/salvage-journal.ts";
export * from "./ports/procedure.ts";
export { type Waker, Wakes } from "./handles/wakes.ts";
export * from "./ports/lane-frames.ts";
export type { Counted } from "./transactions/counter-steps.ts";
export {
  buildKeysOf,
  checkKeepable,
  COLLECTION_DEFINITIONS,
  COLLECTION_EDITION,
  COLLECTION_MIGRATING,
  COLLECTION_MIGRATIONS,
  COLLECTION_NOTES_MARK,
  COLLECTION_PROPERTIES,
  COLLECTION_RECORDS,
  collectionRefusal,
  isCollection,
  namesMark,
  PLAIN_PROPERTIES,
} from "./keys/collection-mark.ts";
export { ENCODING_PROPERTY, isValuesMark, VALUES_PROPERTY } from "./keys/values-mark.ts";
export { DecodedWatcher } from "./watch/decoded-watcher.ts";
export { sparedBlocksMax, SparedSegments } from "./scans/spared-segments.ts";
export { beginningAgain } from "./scans/begin-again.ts";
export {
  AttemptWeight,
  type PendingCalls,
  pendingCalls,
  WEIGHT_BYTES,
  WEIGHTS,
} from "./metering/pending-calls.ts";
export { encodeChanges, farTooLarge, leastWriteBytes, WriteSize } from "./writing/write-size.ts";
export { ManifestRefresh } from "./flushing/manifest-refresh.ts";
export { MergePace } from "./flushing/merge-pace.ts";
export { DatasetGates } from "./handles/gates.ts";
export { IdPools } from "./handles/id-pools.ts";
export { ownOperations } from "./handles/own-operations.ts";
export type { LiveItemStore, ReadOnlyItemStore } from "./handles/stores.ts";
export { JournalSize } from "./journal/journal-size.ts";
export { NameQueues, type QueuePlace } from "./keys/name-queues.ts";
export { ASCII_END } from "./keys/text-key.ts";
export { CommitDeadlines, type DeadlineCheck } from "./lifetimes/deadlines.ts";
export { hasEnded, Lifetimes } from "./lifetimes/lifetimes.ts";
export { AliveTally, outlasts } from "./lifetimes/seen-alive.ts";
export { isSameValue, type PastRead, readAtOneMoment } from "./reading/one-moment.ts";
export { OpenSegments } from "./reading/open-segments.ts";
export { Reads, StaleRetry } from "./reading/reads.ts";
export { SegmentLookup } from "./reading/segment-lookup.ts";
export { DeletedStretches } from "./scans/deleted-stretches.ts";
export { ReadView, type ReadViewSources } from "./scans/read-view.ts";
export { ScanPace } from "./scans/scan-pace.ts";
export { inSameReadView, Walk } from "./scans/walk.ts";
export { Reaper } from "./store/reaper.ts";
export { LogReader } from "./watch/log-reader.ts";
export { LogWriter } from "./watch/log-writer.ts";
export { overtakers } from "./writing/overtaking.ts";
export * from "./writing/submit.ts";
export { DatasetExistence, existenceOf } from "./handles/existence.ts";
export { readEach } from "./handles/get-many.ts";
export { checkMarkKept } from "./handles/kept-mark.ts";
export { PortReads } from "./handles/port-reads.ts";
