/* Messages that find objects and keep them readable (docs/internals/protocols/objects.md). */
import {
  array,
  bool,
  type MessageCodec,
  openMessage,
  optional,
  uint,
  uint53,
} from "@holdfast/wire-format/internal";
import { OBJECT_NAME_BYTES_MAX, LOCATED_EXTENTS_MAX, LISTED_OBJECTS_MAX, OBJECT_PINS_MAX } from "./limits.ts";
import { ObjectExtent, ObjectHead } from "./records.ts";
import { utf8Text } from "./utf8-text.ts";

/** Looks a name up, and pins its object. */
export interface OpenObjectRequest {
  readonly store: number;
  readonly name: string;
  /** A number that the sender never uses twice. 0 asks for the head alone, and pins nothing. */
  readonly pin: number;
}

export const OpenObjectRequest: MessageCodec<OpenObjectRequest> = openMessage<OpenObjectRequest>(
  "OpenObjectRequest",
  {
    store: uint53,
    name: utf8Text(OBJECT_NAME_BYTES_MAX),
    pin: uint53,
  },
);

/** Keeps the blocks of an object from being freed. */
export interface ObjectPin {
  readonly pin: number;
  readonly object: number;
}

export const ObjectPin: MessageCodec<ObjectPin> = openMessage<ObjectPin>("ObjectPin", {
  pin: uint53,
  object: uint53,
});

/** Asks for the extents that overlap a range of a pinned object. */
export interface LocateRequest {
  readonly object: number;
  readonly start: number;
  /** Exclusive. */
  readonly end: number;
}

export const LocateRequest: MessageCodec<LocateRequest> = openMessage<LocateRequest>("LocateRequest", {
  object: uint53,
  start: uint53,
  end: uint53,
});

/** Extents in the order of their offsets. */
export interface LocatedExtents {
  readonly extents: readonly ObjectExtent[];
  /** The answer is complete up to this offset. Any range below it that no extent covers is a hole. */
  readonly end: number;
}

export const LocatedExtents: MessageCodec<LocatedExtents> = openMessage<LocatedExtents>("LocatedExtents", {
  extents: array(ObjectExtent, LOCATED_EXTENTS_MAX),
  end: uint53,
});

/** An object and its first extents. */
export interface OpenObjectReply {
  /** Undefined if there is no such object. Nothing is pinned then. */
  readonly head?: ObjectHead | undefined;
  readonly located: LocatedExtents;
}

export const OpenObjectReply: MessageCodec<OpenObjectReply> = openMessage<OpenObjectReply>(
  "OpenObjectReply",
  {
    head: optional(ObjectHead),
    located: LocatedExtents,
  },
);

/** Gives up pins whose requests have been answered. */
export interface UnpinRequest {
  readonly pins: readonly number[];
}

export const UnpinRequest: MessageCodec<UnpinRequest> = openMessage<UnpinRequest>("UnpinRequest", {
  pins: array(uint53, OBJECT_PINS_MAX),
});

/** A member's pins, for a new server. */
export interface PinReport {
  readonly pins: readonly ObjectPin[];
}

export const PinReport: MessageCodec<PinReport> = openMessage<PinReport>("PinReport", {
  pins: array(ObjectPin, OBJECT_PINS_MAX),
});

/** Asks for names in the order of their UTF-8 bytes. */
export interface ListObjectsRequest {
  readonly store: number;
  readonly prefix: string;
  /** Only entries with greater names; empty for all. */
  readonly after: string;
  /** At least 1. An answer has at most {@link LISTED_OBJECTS_MAX} entries. */
  readonly limit: number;
  /** True: names with a "/" behind the prefix are listed as one folder, which ends with that "/". */
  readonly isFolded: boolean;
  /** True: a dropped store is listed too, while a backup keeps it. */
  readonly isForKeep?: boolean | undefined;
}

export const ListObjectsRequest: MessageCodec<ListObjectsRequest> = openMessage<ListObjectsRequest>(
  "ListObjectsRequest",
  {
    store: uint53,
    prefix: utf8Text(OBJECT_NAME_BYTES_MAX),
    after: utf8Text(OBJECT_NAME_BYTES_MAX),
    limit: uint,
    isFolded: bool,
    isForKeep: optional(bool),
  },
);

/** An entry of a listing. */
export interface ListedObject {
  readonly name: string;
  /** Undefined for a folder. */
  readonly head?: ObjectHead | undefined;
}

export const ListedObject: MessageCodec<ListedObject> = openMessage<ListedObject>("ListedObject", {
  name: utf8Text(OBJECT_NAME_BYTES_MAX),
  head: optional(ObjectHead),
});

/** One page of a listing. */
export interface ListObjectsReply {
  readonly entries: readonly ListedObject[];
  readonly hasMore: boolean;
}

export const ListObjectsReply: MessageCodec<ListObjectsReply> = openMessage<ListObjectsReply>(
  "ListObjectsReply",
  {
    entries: array(ListedObject, LISTED_OBJECTS_MAX),
    hasMore: bool,
  },
);
