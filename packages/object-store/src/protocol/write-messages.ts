/* Messages that change objects (docs/internals/protocols/objects.md). A refused request has changed nothing: its blocks stay with the sender. */
import {
  array,
  bool,
  type MessageCodec,
  openMessage,
  optional,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { OBJECT_NAME_BYTES_MAX, OBJECT_LABEL_BYTES_MAX, RECORDED_EXTENTS_MAX } from "./limits.ts";
import { NUMBERED, type Numbered } from "./numbered.ts";
import { ObjectAttributes, ObjectExtent } from "./records.ts";
import { utf8Text } from "./utf8-text.ts";

/** Requests blocks that items do not need. The answer is an extent, which may be shorter than requested, or rounded up to whole chunks. */
export interface TakeObjectBlocksRequest extends Numbered {
  readonly blocks: number;
  /** The shortest run that is acceptable when no whole chunk is left. */
  readonly leastBlocks: number;
  /** True if the sender answers a refusal by growing the volume. The server then evicts nothing, and waits for no merge. */
  readonly mayGrow?: boolean | undefined;
}

export const TakeObjectBlocksRequest: MessageCodec<TakeObjectBlocksRequest> =
  openMessage<TakeObjectBlocksRequest>("TakeObjectBlocksRequest", {
    ...NUMBERED,
    blocks: uint,
    leastBlocks: uint,
    mayGrow: optional(bool),
  });

/** Adds extents, in any order, to a draft of the sender or to a cached object. */
export interface RecordExtentsRequest extends Numbered {
  readonly store: number;
  /** 0 creates a draft. */
  readonly object: number;
  /** Durable, and in blocks that the sender holds. */
  readonly extents: readonly ObjectExtent[];
}

export const RecordExtentsRequest: MessageCodec<RecordExtentsRequest> = openMessage<RecordExtentsRequest>(
  "RecordExtentsRequest",
  {
    ...NUMBERED,
    store: uint53,
    object: uint53,
    extents: array(ObjectExtent, RECORDED_EXTENTS_MAX),
  },
);

/** The result of recording extents. */
export interface RecordExtentsReply {
  readonly object: number;
  /** For each extent; false if a cached object already has a byte of it. The sender keeps those blocks. */
  readonly taken: readonly boolean[];
}

export const RecordExtentsReply: MessageCodec<RecordExtentsReply> = openMessage<RecordExtentsReply>(
  "RecordExtentsReply",
  {
    object: uint53,
    taken: array(bool, RECORDED_EXTENTS_MAX),
  },
);

/** Names an object, and drops the one that had the name. */
export interface PublishObjectRequest extends Numbered {
  readonly store: number;
  readonly name: string;
  /** 0 if `extents` are all that the object has. */
  readonly draft: number;
  /** Durable, and in blocks that the sender holds. */
  readonly extents: readonly ObjectExtent[];
  /** In an append, the size and all offsets count the new bytes only. */
  readonly attributes: ObjectAttributes;
  /** True: the bytes go behind those that the name has, if it exists. The digest is removed then. */
  readonly isAppend: boolean;
  /** See {@link ObjectHead.isCached}. */
  readonly isCached: boolean;
  /** True: refused if the name exists. */
  readonly ifAbsent: boolean;
  /** Refused unless the name has this version. */
  readonly ifVersion?: string | undefined;
  /** The bytes are those of this object of the store, which loses its name. There is no draft and no extent then. */
  readonly formerName?: string | undefined;
}

export const PublishObjectRequest: MessageCodec<PublishObjectRequest> = openMessage<PublishObjectRequest>(
  "PublishObjectRequest",
  {
    ...NUMBERED,
    store: uint53,
    name: utf8Text(OBJECT_NAME_BYTES_MAX),
    draft: uint53,
    extents: array(ObjectExtent, RECORDED_EXTENTS_MAX),
    attributes: ObjectAttributes,
    isAppend: bool,
    isCached: bool,
    ifAbsent: bool,
    ifVersion: optional(utf8Text(OBJECT_LABEL_BYTES_MAX)),
    formerName: optional(utf8Text(OBJECT_NAME_BYTES_MAX)),
  },
);

/** Drops a draft of the sender, if it exists. */
export interface AbandonDraftRequest extends Numbered {
  readonly draft: number;
}

export const AbandonDraftRequest: MessageCodec<AbandonDraftRequest> = openMessage<AbandonDraftRequest>(
  "AbandonDraftRequest",
  {
    ...NUMBERED,
    draft: uint53,
  },
);

/** Gives the sender a draft of an evicted member of its process. */
export interface AdoptDraftRequest extends Numbered {
  readonly store: number;
  readonly draft: number;
  /** The evicted member. The volume still has its receipt. */
  readonly owner: bigint;
}

export const AdoptDraftRequest: MessageCodec<AdoptDraftRequest> = openMessage<AdoptDraftRequest>(
  "AdoptDraftRequest",
  { ...NUMBERED, store: uint53, draft: uint53, owner: uint64 },
);

/** Removes a name and drops its object. */
export interface DeleteObjectRequest extends Numbered {
  readonly store: number;
  readonly name: string;
  /** Refused unless the name has this version. */
  readonly ifVersion?: string | undefined;
}

export const DeleteObjectRequest: MessageCodec<DeleteObjectRequest> = openMessage<DeleteObjectRequest>(
  "DeleteObjectRequest",
  {
    ...NUMBERED,
    store: uint53,
    name: utf8Text(OBJECT_NAME_BYTES_MAX),
    ifVersion: optional(utf8Text(OBJECT_LABEL_BYTES_MAX)),
  },
);

/** The result of a request that removes something. */
export interface RemovalReply {
  readonly wasThere: boolean;
}

export const RemovalReply: MessageCodec<RemovalReply> = openMessage<RemovalReply>("RemovalReply", {
  wasThere: bool,
});
