/* The classes of the errors that the package exports. `ErrorCode` is made of their codes. */
export { ExtentError, FreeSpaceCorruptError, GrantExhaustedError } from "@holdfast/alloc-extent";
export { TreeCorruptError } from "@holdfast/btree";
export { WrongDigestError } from "@holdfast/caches";
export {
  IndexError,
  InvalidRecordError,
  MigrationFailedError,
  MigrationListError,
  MigrationPendingError,
  MigrationStoppedError,
  NotIndexableError,
  NotUniqueError,
} from "@holdfast/collection";
export {
  CompactionJobError,
  CompactionRefusedError,
  CompactionSpaceError,
  ManifestError,
} from "@holdfast/compaction";
export {
  DatasetFullError,
  DelayedError,
  FullError,
  JobFailedError,
  JobUnavailableError,
  LocationError,
  RateLimitError,
  TooManyDatabasesError,
  UnrecoverableError,
} from "@holdfast/database";
export {
  CancelledError,
  DeviceError,
  HoldfastError,
  InvariantError,
  OriginError,
  TransportError,
} from "@holdfast/environment";
export { FenceAgentError, FenceSetupError } from "@holdfast/fences";
export {
  CommitQueueFullError,
  ConflictError,
  CounterError,
  DatasetDestroyedError,
  DatasetError,
  DatasetReadOnlyError,
  DatasetStateError,
  JournalDamagedError,
  JournalLostError,
  JournalWriteError,
  KeyTooLongError,
  ManifestDamagedError,
  OutcomeUnknownError,
  ScanExpiredError,
  SnapshotError,
  SpaceFragmentedError,
  StoreClosedError,
  SupersededError,
  TransactionTooLargeError,
  ValueTooLongError,
  WatchExpiredError,
} from "@holdfast/item-store";
export { DecodingError } from "@holdfast/datasets";
export {
  DeadlockError,
  LockError,
  LockLostError,
  LockReleasedError,
  LockTimeoutError,
} from "@holdfast/lock-protocol";
export { BackupError, CloseTimeoutError, NoRestError, ReadOnlyError, ReceiveError } from "@holdfast/member";
export { VolumeEndpointError } from "@holdfast/volume-endpoint";
export { RequestError, SessionError, StreamError } from "@holdfast/net-reliable";
export { ObjectDamagedError, ObjectError } from "@holdfast/object-store";
export {
  CorruptionError,
  DeposedError,
  DeviceRolledBackError,
  DeviceStalledError,
  ElectionDeviceError,
  RecordWriteError,
  ResignedError,
  SplitterReadError,
  SplitterWriteError,
  TermsExhaustedError,
} from "@holdfast/quorum";
export { StaleSegmentError } from "@holdfast/segment";
export { NoSpareError, ServerStoppedError } from "@holdfast/server";
export { FileError } from "@holdfast/text";
export {
  CheckOutrunError,
  ClosedError,
  DeviceNotSharedError,
  EvictedError,
  FenceRefusedError,
  FlushFailedError,
  GrowRefusedError,
  NoSpaceError,
  NotGrantedError,
  OpenTimeoutError,
  OperationRefusedError,
  OwnAddressError,
  RenewIncompleteError,
  RenewRefusedError,
  SessionRefusedError,
  TooFewVotersError,
  VolumeError,
  VolumeTooSmallError,
} from "@holdfast/volume";
export { ClientError, MemberError, MemberGoneError, RemoteError, SessionEndedError } from "@holdfast/remote";
export { UpgradePendingError } from "@holdfast/values";
export { ReopeningError } from "@holdfast/volume-node";
export { BlockError, FrameError, MessageError } from "@holdfast/wire-format";
