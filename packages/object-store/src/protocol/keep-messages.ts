/* The messages by which a backup finds the objects of one moment, and keeps them readable (O12 in docs/internals/protocols/objects.md). */
import { array, bool, type MessageCodec, openMessage, uint53 } from "@holdfast/wire-format/internal";
import { LISTED_OBJECTS_MAX, OBJECT_NAME_BYTES_MAX } from "./limits.ts";
import { ObjectHead } from "./records.ts";
import { utf8Text } from "./utf8-text.ts";

/** Identifies one of the sender's keeps. A keep lets a backup read the objects as they were at one moment. */
export interface KeepRequest {
  /** A number that the sender never uses twice. */
  readonly keep: number;
  /** For `readKeep`, the first entry wanted. For `narrowKeep`, the last object that is still needed; 0 ends the keep. */
  readonly bound: number;
}

export const KeepRequest: MessageCodec<KeepRequest> = openMessage<KeepRequest>("KeepRequest", {
  keep: uint53,
  bound: uint53,
});

/** A version of an object, with its current or former name. */
export interface KeptObject {
  readonly name: string;
  readonly head: ObjectHead;
}

/** A page of the versions that were deleted, replaced or lengthened since a keep began, in that order. */
export interface KeepPage {
  /** False if this server does not know all of these versions. */
  readonly isWhole: boolean;
  /** The total number of entries on all pages. */
  readonly count: number;
  readonly entries: readonly KeptObject[];
}

export const KeepPage: MessageCodec<KeepPage> = openMessage<KeepPage>("KeepPage", {
  isWhole: bool,
  count: uint53,
  entries: array(
    openMessage<KeptObject>("KeptObject", { name: utf8Text(OBJECT_NAME_BYTES_MAX), head: ObjectHead }),
    LISTED_OBJECTS_MAX,
  ),
});
