/* Undocumented names that a release exported. They keep working. This list never grows. */
export {
  /** @deprecated Not part of the public interface. */
  AbandonDraftRequest,
  /** @deprecated Not part of the public interface. */
  BufferPool,
  /** @deprecated Not part of the public interface. */
  CACHE_NOTE_BYTES_MAX,
  /** @deprecated Not part of the public interface. */
  checkLabel,
  /** @deprecated Not part of the public interface. */
  checkNamePrefix,
  /** @deprecated Not part of the public interface. */
  checkObjectName,
  /** @deprecated Not part of the public interface. */
  checkStoreName,
  /** @deprecated Not part of the public interface. */
  ChunkEntry,
  /** @deprecated Not part of the public interface. */
  DeleteObjectRequest,
  /** @deprecated Not part of the public interface. */
  DropStoreRequest,
  /** @deprecated Not part of the public interface. */
  EXTENT_SEAL_BYTES_MAX,
  /** @deprecated Not part of the public interface. */
  ExtentMap,
  /** @deprecated Not part of the public interface. */
  ExtentReader,
  /** @deprecated Not part of the public interface. */
  IdleTimer,
  /** @deprecated Not part of the public interface. */
  LISTED_OBJECTS_MAX,
  /** @deprecated Not part of the public interface. */
  ListObjectsReply,
  /** @deprecated Not part of the public interface. */
  ListObjectsRequest,
  /** @deprecated Not part of the public interface. */
  LOCATED_EXTENTS_MAX,
  /** @deprecated Not part of the public interface. */
  NAME_PART_BYTES,
  /** @deprecated Not part of the public interface. */
  NameEntry,
  /** @deprecated Not part of the public interface. */
  OBJECT_EXTENT_BYTES_MAX,
  /** @deprecated Not part of the public interface. */
  OBJECT_LABEL_BYTES_MAX,
  /** @deprecated Not part of the public interface. */
  OBJECT_MESSAGE_FORMATS,
  /** @deprecated Not part of the public interface. */
  OBJECT_NAME_BYTES_MAX,
  /** @deprecated Not part of the public interface. */
  OBJECT_PINS_MAX,
  /** @deprecated Not part of the public interface. */
  OBJECT_STORES_MAX,
  /** @deprecated Not part of the public interface. */
  OBJECT_TREE_FORMATS,
  /** @deprecated Not part of the public interface. */
  ObjectCommand,
  /** @deprecated Not part of the public interface. */
  ObjectKey,
  /** @deprecated Not part of the public interface. */
  type ObjectReaderOptions,
  /** @deprecated Not part of the public interface. */
  ObjectRefusal,
  /** @deprecated Not part of the public interface. */
  ObjectSection,
  /** @deprecated Not part of the public interface. */
  objectTreeEntry,
  /** @deprecated Not part of the public interface. */
  type ObjectTreeEntry,
  /** @deprecated Not part of the public interface. */
  OpenObjectReply,
  /** @deprecated Not part of the public interface. */
  OpenObjectRequest,
  /** @deprecated Not part of the public interface. */
  PIECE_BYTES,
  /** @deprecated Not part of the public interface. */
  PieceReader,
  /** @deprecated Not part of the public interface. */
  PinReport,
  /** @deprecated Not part of the public interface. */
  PublishObjectRequest,
  /** @deprecated Not part of the public interface. */
  PutStoreRequest,
  /** @deprecated Not part of the public interface. */
  RangeEntry,
  /** @deprecated Not part of the public interface. */
  RECORDED_EXTENTS_MAX,
  /** @deprecated Not part of the public interface. */
  RecordExtentsReply,
  /** @deprecated Not part of the public interface. */
  RecordExtentsRequest,
  /** @deprecated Not part of the public interface. */
  RemovalReply,
  /** @deprecated Not part of the public interface. */
  STORE_NAME_BYTES_MAX,
  /** @deprecated Not part of the public interface. */
  StoreOutcome,
  /** @deprecated Not part of the public interface. */
  StoresReply,
  /** @deprecated Not part of the public interface. */
  StoresRequest,
  /** @deprecated Not part of the public interface. */
  UnpinRequest,
  /** @deprecated Not part of the public interface. */
  type WriteJob,
  /** @deprecated Not part of the public interface. */
  type WriterPorts,
  /** @deprecated Not part of the public interface. */
  WRITING_BYTES_MAX,
} from "./internal.ts";
export {
  /** @deprecated Not part of the public interface. */
  Semaphore as Slots,
  /** @deprecated Not part of the public interface. */
  cancellable,
  /** @deprecated Not part of the public interface. */
  withAnySignal,
} from "@holdfast/environment/internal";
