export type {
  AppendOptions,
  DeleteOptions,
  FetchOptions,
  FillOptions,
  FolderEntry,
  ListFolderOptions,
  ListObjectsOptions,
  ObjectInfo,
  ObjectProgress,
  ObjectSource,
  ObjectStore,
  ObjectStoreInfo,
  ObjectStoreOptions,
  OpenObject,
  OpenObjectOptions,
  PutOptions,
  RangeOptions,
  ReadOptions,
  TransferOptions,
  WaitOptions,
  WarmOptions,
} from "./api.ts";
export type { CacheStatus, CacheTrouble, CacheWait, CacheWaitReason } from "./cache-status.ts";
export { type Gaps, ObjectReader } from "./data/object-reader.ts";
export { type ObjectLimits, ObjectWriter, type Written } from "./data/object-writer.ts";
export { SourceReader } from "./data/source-reader.ts";
export {
  type DamagedRange,
  ObjectDamagedError,
  ObjectError,
  type ObjectErrorCode,
  type ObjectPlace,
} from "./errors.ts";
export { KeepPage, KeepRequest, type KeptObject } from "./protocol/keep-messages.ts";
export { ListedObject, LocatedExtents, LocateRequest, ObjectPin } from "./protocol/read-messages.ts";
export {
  ObjectAttributes,
  ObjectExtent,
  ObjectHead,
  type ReceivedMark,
  StoreCounts,
  StoreSettings,
} from "./protocol/records.ts";
export { StoreState } from "./protocol/store-messages.ts";
export { TakeObjectBlocksRequest } from "./protocol/write-messages.ts";
export { objectReference, type ObjectReference, parseObjectReference } from "./reference.ts";
export { MissingEntry, ObjectTotals, StoreEntry } from "./tree/values.ts";
