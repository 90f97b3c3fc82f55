/* What readers ask of the claims service (docs/internals/protocols/objects.md). */
import type { CacheWaitReason } from "@holdfast/object-store";
import {
  array,
  bool,
  type MessageCodec,
  openMessage,
  optional,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import {
  type FailureKind,
  failureKind,
  failureText,
  leftOutText,
  objectName,
  troubleText,
  waitReason,
} from "./kinds.ts";

/** Entries of one page of an origin's listing: with the longest names they still fit a frame. */
export const PAGE_ENTRIES_MAX = 256;

/** Waits of one member in one cache that the server holds. Further ones queue in the member. */
export const HELD_WAITS_MAX = 1024;

/** A reader needs the byte at `start`, and will probably read on up to `end`. */
export interface RangeWish {
  readonly object: number;
  readonly start: number;
  readonly end: number;
  /** The offset at which the reader's sequential reading began. */
  readonly runStart: number;
  readonly pieceBytesMin: number;
  readonly pieceBytesMax: number;
}

export const RangeWish: MessageCodec<RangeWish> = openMessage<RangeWish>("RangeWish", {
  object: uint53,
  start: uint53,
  end: uint53,
  runStart: uint53,
  pieceBytesMin: uint53,
  pieceBytesMax: uint53,
});

/** Asks for a range, for a page of a listing, or else for the present version of a name. */
export interface WaitRequest {
  readonly store: number;
  /** Names the wait. The sender never uses it twice. */
  readonly ticket: number;
  /** An object, or the folder to list. */
  readonly name: string;
  readonly range?: RangeWish | undefined;
  /** Asks for the entries behind this name. */
  readonly after?: string | undefined;
  /** True if the sender may be told to fetch this. */
  readonly mayFetch: boolean;
  /** How long the reader has waited before this request. */
  readonly waitedMs: number;
  /** True if the reader of a listing can go on with the names that the volume has. */
  readonly hasFallback?: boolean | undefined;
  /** The reader wants the origin to have confirmed the name within this time. */
  readonly wantedAgeMs?: number | undefined;
  /** True if the reader waits for an origin in trouble, although the cache has an old version. */
  readonly refusesStale?: boolean | undefined;
}

export const WaitRequest: MessageCodec<WaitRequest> = openMessage<WaitRequest>("WaitRequest", {
  store: uint53,
  ticket: uint53,
  name: objectName,
  range: optional(RangeWish),
  after: optional(objectName),
  mayFetch: bool,
  waitedMs: uint53,
  hasFallback: optional(bool),
  wantedAgeMs: optional(uint53),
  refusesStale: optional(bool),
});

/** Why a fetch failed. It holds no secret. */
export interface FetchFailure {
  readonly kind: FailureKind;
  readonly message: string;
  readonly retryAfterMs?: number | undefined;
  /** The `headers` fact of an `OriginError`. */
  readonly headers?: string | undefined;
  /** True if the origin has answered with an HTTP status. A denial without one may only mean that the process cannot ask. */
  readonly isAnswer?: boolean | undefined;
}

export const FetchFailure: MessageCodec<FetchFailure> = openMessage<FetchFailure>("FetchFailure", {
  kind: failureKind,
  message: failureText,
  retryAfterMs: optional(uint53),
  headers: optional(failureText),
  isAnswer: optional(bool),
});

/** The reason why a wait has not ended yet. */
export interface WaitCause {
  readonly reason: CacheWaitReason;
  readonly message: string;
}

export const WaitCause: MessageCodec<WaitCause> = openMessage<WaitCause>("WaitCause", {
  reason: waitReason,
  message: troubleText,
});

/** An entry of an origin's folder. */
export interface PageEntry {
  readonly name: string;
  /** Undefined for a folder. */
  readonly size?: number | undefined;
  readonly modifiedMs?: number | undefined;
  /** Why the entry cannot be fetched. */
  readonly leftOut?: string | undefined;
}

export const PageEntry: MessageCodec<PageEntry> = openMessage<PageEntry>("PageEntry", {
  name: objectName,
  size: optional(uint53),
  modifiedMs: optional(uint53),
  leftOut: optional(leftOutText),
});

/** A part of an origin's folder. */
export interface OriginPage {
  readonly entries: readonly PageEntry[];
  readonly hasMore: boolean;
}

export const OriginPage: MessageCodec<OriginPage> = openMessage<OriginPage>("OriginPage", {
  entries: array(PageEntry, PAGE_ENTRIES_MAX),
  hasMore: bool,
});

/** The answer to a wait. The request is fulfilled if `failure`, `cause` and `outage` are all absent. */
export interface WaitReply {
  /** Present if the request has failed, and waiting cannot help. */
  readonly failure?: FetchFailure | undefined;
  /** Present if the request is not fulfilled yet. The reader should ask again. */
  readonly cause?: WaitCause | undefined;
  /** Missing in the answer to a listing if the origin cannot list. */
  readonly page?: OriginPage | undefined;
  /** Present if the origin is down. A reader that has a fallback uses the fallback. */
  readonly outage?: WaitCause | undefined;
}

export const WaitReply: MessageCodec<WaitReply> = openMessage<WaitReply>("WaitReply", {
  failure: optional(FetchFailure),
  cause: optional(WaitCause),
  page: optional(OriginPage),
  outage: optional(WaitCause),
});

/** Ends a wait that no reader needs any more. */
export interface WithdrawRequest {
  readonly store: number;
  readonly ticket: number;
}

export const WithdrawRequest: MessageCodec<WithdrawRequest> = openMessage<WithdrawRequest>(
  "WithdrawRequest",
  {
    store: uint53,
    ticket: uint53,
  },
);

/** Says something about an object; the command tells what. */
export interface ObjectNotice {
  readonly object: number;
}

export const ObjectNotice: MessageCodec<ObjectNotice> = openMessage<ObjectNotice>("ObjectNotice", {
  object: uint53,
});

/** An extent did not match its checksums. */
export interface DamageNotice {
  readonly store: number;
  readonly object: number;
  readonly offset: number;
  /** Its first block. */
  readonly start: bigint;
}

export const DamageNotice: MessageCodec<DamageNotice> = openMessage<DamageNotice>("DamageNotice", {
  store: uint53,
  object: uint53,
  offset: uint53,
  start: uint64,
});
