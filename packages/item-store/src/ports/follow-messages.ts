/* The messages between followers and their server (docs/internals/protocols/served-ranges.md). */
import {
  array,
  binary,
  bool,
  type Key,
  keyKind,
  type KeyRange,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";

/** The maximum bytes of entries in one answer. */
export const LOOK_BYTES_MAX = 524_288;

/** The maximum number of ranges in one feed. Reads of further ranges go to the server. */
export const FED_RANGES_MAX = 8192;

/** The maximum number of ranges that one request names, in each of its lists. */
export const ASKED_RANGES_MAX = 256;

const FILE_NAME_BYTES_MAX = 64;

/** A member's request to start following, to add ranges, or to report which keys it reads. */
export interface FollowRequest {
  /** The feed that the member already follows. */
  readonly feed: bigint | undefined;
  /** The first keys of the ranges that the member wants to follow. */
  readonly wanted: readonly Key[];
  /** The keys that the member has read since its last request, as the least and the greatest key in each lock range. */
  readonly read: readonly KeyRange[];
  /** True if the member wants the whole datasets of these ranges. */
  readonly isWhole?: boolean | undefined;
}

/** Where a new follower begins. A manifest that it fetches afterwards has all earlier items. */
export interface FeedStart {
  readonly feed: bigint;
  readonly secret: number;
  readonly sizeBytes: number;
  readonly position: number;
  /** First keys of the ranges that have begun before `position`, and have not ended. The name of a span stands for a whole dataset. */
  readonly ranges: readonly Key[];
  /** The earliest deadline of a commit in flight, in whole milliseconds; undefined if there is none. */
  readonly dueMs: number | undefined;
}

/** The reply to a {@link FollowRequest}. `start` is undefined if the member continues in its current feed, or if the server has no feed. */
export interface FollowReply {
  readonly start: FeedStart | undefined;
}

/** A follower's request to read the feed from a position. */
export interface LookRequest {
  readonly feed: bigint;
  readonly position: number;
  /** True if the follower would prefer to read the feed from a shared file, and does not have one. */
  readonly wantsFile: boolean;
}

/** The feed from a position on. */
export interface FeedPiece {
  /** The encoded entries. The last one may be incomplete. */
  readonly bytes: Uint8Array;
  /** The position after the last entry. */
  readonly end: number;
  /** The server's wall clock. */
  readonly nowMs: number;
  /** The name of a file that has all entries from `end` on. */
  readonly file: string | undefined;
}

/** The reply to a {@link LookRequest}. `piece` is undefined if the feed has ended, or no longer contains the position. */
export interface LookReply {
  readonly piece: FeedPiece | undefined;
}

export const FollowRequest: MessageCodec<FollowRequest> = openMessage<FollowRequest>("FollowRequest", {
  feed: optional(uint64),
  wanted: array(keyKind, ASKED_RANGES_MAX),
  read: array(openMessage<KeyRange>("ReadKeys", { start: keyKind, end: keyKind }), ASKED_RANGES_MAX),
  isWhole: optional(bool),
});

export const FollowReply: MessageCodec<FollowReply> = openMessage("FollowReply", {
  start: optional(
    openMessage<FeedStart>("FeedStart", {
      feed: uint64,
      secret: uint,
      sizeBytes: uint,
      position: uint53,
      ranges: array(keyKind, FED_RANGES_MAX),
      dueMs: optional(uint53),
    }),
  ),
});

export const LookRequest: MessageCodec<LookRequest> = openMessage("LookRequest", {
  feed: uint64,
  position: uint53,
  wantsFile: bool,
});

export const LookReply: MessageCodec<LookReply> = openMessage("LookReply", {
  piece: optional(
    openMessage<FeedPiece>("FeedPiece", {
      bytes: binary(LOOK_BYTES_MAX),
      end: uint53,
      nowMs: uint53,
      file: optional(string(FILE_NAME_BYTES_MAX)),
    }),
  ),
});
