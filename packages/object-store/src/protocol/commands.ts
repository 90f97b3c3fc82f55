/** Numbers of the requests about objects, each with its body and its answer. */
export const ObjectCommand = {
  /** StoresRequest → StoresReply */
  stores: 40,
  /** PutStoreRequest → StoreOutcome */
  putStore: 41,
  /** DropStoreRequest → StoreOutcome */
  dropStore: 42,
  /** TakeObjectBlocksRequest → ExtentMessage */
  takeBlocks: 43,
  /** RecordExtentsRequest → RecordExtentsReply */
  record: 44,
  /** PublishObjectRequest → ObjectHead */
  publish: 45,
  /** AbandonDraftRequest → RemovalReply */
  abandon: 46,
  /** DeleteObjectRequest → RemovalReply */
  delete: 47,
  /** AdoptDraftRequest → ObjectHead */
  adopt: 48,
  /** OpenObjectRequest → OpenObjectReply */
  open: 49,
  /** LocateRequest → LocatedExtents */
  locate: 51,
  /** UnpinRequest → nothing */
  unpin: 52,
  /** ListObjectsRequest → ListObjectsReply */
  list: 53,
  /** From the server to a member: nothing → PinReport */
  reportPins: 54,
  /** KeepRequest → nothing */
  beginKeep: 131,
  /** KeepRequest → KeepPage */
  readKeep: 132,
  /** KeepRequest → nothing */
  narrowKeep: 133,
} as const;

/** Why a request about objects was refused. */
export const ObjectRefusal = {
  unknownStore: 0x160,
  unknownObject: 0x161,
  /** `ifAbsent` does not hold. */
  exists: 0x162,
  /** `ifVersion` does not hold. */
  otherVersion: 0x163,
  /** The store would exceed its `limitBytes`. */
  overLimit: 0x164,
  tooManyStores: 0x165,
  tooManyPins: 0x166,
  /** An append to a cached object, or a hole in an object that is not cached. */
  wrongKind: 0x167,
} as const;
