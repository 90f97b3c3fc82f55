export {
  type Bytes,
  type Change,
  ClosedError,
  type CloseOptions,
  CloseTimeoutError,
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
  type VolumeStatfs,
  type DatasetTransaction,
  type TransactionPart,
  type VolumeChange,
  type VolumeTransaction,
  DEFAULT_MEMBER_TIMING,
  type Entry,
  EvictedError,
  type FenceOptions,
  FenceRefusedError,
  type FenceReply,
  type MemberReport,
  type MemberTiming,
  NoSpaceError,
  OpenTimeoutError,
  type CloneOptions,
  ReceiveError,
  type RestoreProgress,
  type RollbackOptions,
  RenewRefusedError,
  type RenewReport,
  type ScanOptions,
  type BookmarkInfo,
  type ChangedEntry,
  type ChangesEstimate,
  type ChangesOptions,
  type DestroySnapshotOptions,
  type IdentityOptions,
  type PastOptions,
  type Snapshot,
  SnapshotError,
  type SnapshotInfo,
  type SnapshotOptions,
  type StatusReply,
  TooFewVotersError,
  type TuneRequest,
  VolumeError,
  VolumeTooSmallError,
} from "@holdfast/member";
export { DeviceError, HoldfastError, type Logger, TransportError } from "@holdfast/environment";
export type {
  LeaderOptions,
  ListLocksOptions,
  Lock,
  LockOptions,
  TryLockOptions,
} from "@holdfast/lock-client";
export { DeadlockError, type LockList, LockLostError, LockTimeoutError } from "@holdfast/lock-protocol";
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
  type ObjectReference,
  type ObjectSource,
  type ObjectStore,
  type ObjectStoreInfo,
  type ObjectStoreOptions,
  type OpenObject,
  type OpenObjectOptions,
  type PutOptions,
  type RangeOptions,
  type ReadOptions,
  type WaitOptions,
  type WarmOptions,
  ObjectDamagedError,
  ObjectError,
  objectReference,
  parseObjectReference,
} from "@holdfast/object-store";
export { type Origin, type OriginEntry, OriginError, type OriginObject } from "@holdfast/environment";
export {
  directoryOrigin,
  type DirectoryOriginOptions,
  httpOrigin,
  type HttpOriginOptions,
  s3Origin,
  type S3OriginOptions,
} from "@holdfast/origins";
export { openOrigin } from "./origins/open-origin.ts";
export { volumeOrigin } from "./origins/volume-origin.ts";
export { createObjectHandler } from "./http/object-handler.ts";
export type { ObjectHandlerOptions } from "./http/responder.ts";
export { type MakeVolumeOptions, makeVolume } from "./make-volume.ts";
export { DEFAULT_LISTEN_ADDRESS } from "./listen-address.ts";
export { renewTerms, type RenewTermsOptions } from "./renew-terms.ts";
export { openVolume, type OpenVolumeOptions, Volume } from "./open-volume.ts";
export type { Access, AccessScan } from "./access.ts";
export { MemberGoneError, RemoteError } from "./admin/admin-client.ts";
export { connectToMember } from "./connect-to-member.ts";
export { FenceAgentError } from "./open-fence-agent.ts";
