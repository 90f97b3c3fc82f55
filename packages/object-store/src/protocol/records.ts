/* Values that both the objects tree and messages hold (docs/internals/formats/objects.md). */
import { ORIGIN_ADDRESS_BYTES_MAX } from "@holdfast/environment/internal";
import {
  binary,
  bool,
  type Kind,
  type MessageCodec,
  message,
  optional,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import {
  OBJECT_LABEL_BYTES_MAX,
  CACHE_NOTE_BYTES_MAX,
  OBJECT_NOTE_BYTES_MAX,
  EXTENT_SEAL_BYTES_MAX,
} from "./limits.ts";
import { utf8Text } from "./utf8-text.ts";

/** A range of an object, and the blocks that hold it. */
export interface ObjectExtent {
  /** The offset of the first byte within the object. An append changes the offset, so no checksum may depend on it. */
  readonly offset: number;
  /** Bytes of data, at least 1. */
  readonly bytes: number;
  readonly start: bigint;
  /** 0 if the seal is the data itself. */
  readonly lengthBlocks: number;
  /** The data with which a reader verifies the blocks. The server does not interpret it. */
  readonly seal: Uint8Array;
}

export const ObjectExtent: MessageCodec<ObjectExtent> = message<ObjectExtent>("ObjectExtent", {
  offset: uint53,
  bytes: uint,
  start: uint64,
  lengthBlocks: uint,
  seal: binary(EXTENT_SEAL_BYTES_MAX),
});

/** Marks an object that was received through replication. */
export interface ReceivedMark {
  /** The fsid of the sending volume, in hexadecimal. */
  readonly sender: string;
  /** The number of the dataset for which the object was received. */
  readonly dataset: bigint;
  /** True if the object was received with its store. It is then needed even if no item refers to it. */
  readonly isWithStore?: boolean | undefined;
}

const CurrentMark = message<ReceivedMark>("ReceivedMark", {
  sender: utf8Text(16),
  dataset: uint64,
  isWithStore: optional(bool),
});

/** Format 2 has only the first two fields, and an upgrade rewrites no object. */
const ReceivedMark: Kind<ReceivedMark> = {
  ...CurrentMark,
  unpack: (data) => CurrentMark.unpack(Array.isArray(data) && data.length === 2 ? [...data, null] : data),
};

/** The metadata that the writer or the origin supplies for one version of an object. */
export interface ObjectAttributes {
  readonly size: number;
  readonly version: string;
  /** Milliseconds since 1970. */
  readonly modifiedMs: number;
  readonly contentType?: string | undefined;
  readonly sha256?: Uint8Array | undefined;
  /** Opaque data of the cache, which defines the format. */
  readonly note?: Uint8Array | undefined;
  readonly received?: ReceivedMark | undefined;
}

export const ObjectAttributes: MessageCodec<ObjectAttributes> = message<ObjectAttributes>(
  "ObjectAttributes",
  {
    size: uint53,
    version: utf8Text(OBJECT_LABEL_BYTES_MAX),
    modifiedMs: uint53,
    contentType: optional(utf8Text(OBJECT_LABEL_BYTES_MAX)),
    sha256: optional(binary(32)),
    note: optional(binary(OBJECT_NOTE_BYTES_MAX)),
    received: optional(ReceivedMark),
  },
);

/** An object without its extents. */
export interface ObjectHead {
  /** The id of the object, never reused on a volume. An append keeps the id; a replacement gets a new one. */
  readonly id: number;
  readonly store: number;
  readonly attributes: ObjectAttributes;
  /** Bytes that its extents hold. */
  readonly filledBytes: number;
  /** Blocks of its extents. */
  readonly blocks: number;
  /** False for a draft, and for an object that was deleted or replaced. */
  readonly isNamed: boolean;
  /** True if an origin has the object's bytes. The object may then have holes, and any member may fill them. */
  readonly isCached: boolean;
  /** The last recorded use of a cached object, in milliseconds since 1970; otherwise 0. */
  readonly usedMs: number;
}

export const ObjectHead: MessageCodec<ObjectHead> = message<ObjectHead>("ObjectHead", {
  id: uint53,
  store: uint53,
  attributes: ObjectAttributes,
  filledBytes: uint53,
  blocks: uint53,
  isNamed: bool,
  isCached: bool,
  usedMs: uint53,
});

/** The settings of a store. */
export interface StoreSettings {
  /** Address of its origin, without secrets. */
  readonly origin?: string | undefined;
  /** Limit of {@link StoreCounts.filledBytes}. */
  readonly limitBytes?: number | undefined;
  /** Opaque data of the cache, which defines the format. */
  readonly note?: Uint8Array | undefined;
}

export const StoreSettings: MessageCodec<StoreSettings> = message<StoreSettings>("StoreSettings", {
  origin: optional(utf8Text(ORIGIN_ADDRESS_BYTES_MAX)),
  limitBytes: optional(uint53),
  note: optional(binary(CACHE_NOTE_BYTES_MAX)),
});

/** Sums over the named objects of a store. */
export interface StoreCounts {
  readonly objectCount: number;
  readonly sizeBytes: number;
  readonly filledBytes: number;
  readonly blocks: number;
}

export const StoreCounts: MessageCodec<StoreCounts> = message<StoreCounts>("StoreCounts", {
  objectCount: uint53,
  sizeBytes: uint53,
  filledBytes: uint53,
  blocks: uint53,
});
