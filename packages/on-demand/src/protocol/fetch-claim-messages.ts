/* What fetchers and the claims service tell each other (docs/internals/protocols/objects.md). */
import { OBJECT_LABEL_BYTES_MAX, ObjectAttributes } from "@holdfast/object-store/internal";
import {
  array,
  binary,
  bool,
  type MessageCodec,
  openMessage,
  optional,
  string,
  uint53,
  uint64,
} from "@holdfast/wire-format/internal";
import { type FetcherRole, fetcherRole, headerLines, objectName, reuse } from "./kinds.ts";
import { FetchFailure, OriginPage } from "./wait-messages.ts";

/** Claims of one member in one cache: enough requests to hide the latency of a distant origin. */
export const MEMBER_CLAIMS_MAX = 8;

/** Offers to fetch. The server answers when it has claims, or when the next offer replaces this one. */
export interface OfferRequest {
  readonly store: number;
  /** Grows with each change of role, because a later offer may overtake an earlier one at the server. */
  readonly serial: number;
  readonly role: FetcherRole;
  /** A claim of the sender ends after this long without a renewal. */
  readonly stallMs: number;
}

export const OfferRequest: MessageCodec<OfferRequest> = openMessage<OfferRequest>("OfferRequest", {
  store: uint53,
  serial: uint53,
  role: fetcherRole,
  stallMs: uint53,
});

/** Bytes to fetch. */
export interface ClaimedRange {
  readonly object: number;
  readonly version: string;
  readonly start: number;
  readonly end: number;
  /** Present if the range is a whole object that has a digest. */
  readonly sha256?: Uint8Array | undefined;
  /** True if an earlier fetcher of this range was lost. The first bytes are then recorded early. */
  readonly isResumed: boolean;
}

export const ClaimedRange: MessageCodec<ClaimedRange> = openMessage<ClaimedRange>("ClaimedRange", {
  object: uint53,
  version: string(OBJECT_LABEL_BYTES_MAX),
  start: uint53,
  end: uint53,
  sha256: optional(binary(32)),
  isResumed: bool,
});

/** One request to the origin: for a range, for a page of a listing, or else for the present version of a name. */
export interface FetchClaim {
  readonly claim: number;
  readonly name: string;
  readonly range?: ClaimedRange | undefined;
  readonly after?: string | undefined;
  /** The number of consecutive failed attempts. */
  readonly failuresCount: number;
}

export const FetchClaim: MessageCodec<FetchClaim> = openMessage<FetchClaim>("Claim", {
  claim: uint53,
  name: objectName,
  range: optional(ClaimedRange),
  after: optional(objectName),
  failuresCount: uint53,
});

/** New claims of the member. */
export interface OfferReply {
  readonly term: bigint;
  readonly claims: readonly FetchClaim[];
}

export const OfferReply: MessageCodec<OfferReply> = openMessage<OfferReply>("OfferReply", {
  term: uint64,
  claims: array(FetchClaim, MEMBER_CLAIMS_MAX),
});

/** Names a claim. No two claims on a volume have the same one. */
export interface FetchClaimId {
  readonly store: number;
  readonly term: bigint;
  readonly claim: number;
}

export const FetchClaimId: MessageCodec<FetchClaimId> = openMessage<FetchClaimId>("ClaimId", {
  store: uint53,
  term: uint64,
  claim: uint53,
});

/** The answer to a renewal. */
export interface RenewalReply {
  /** False: the fetcher should stop. */
  readonly isHeld: boolean;
}

export const RenewalReply: MessageCodec<RenewalReply> = openMessage<RenewalReply>("RenewalReply", {
  isHeld: bool,
});

/** What an origin says about a name. */
export interface Description {
  readonly attributes: ObjectAttributes;
  readonly hasRanges: boolean;
  readonly freshMs?: number | undefined;
  readonly reuse?: "fresh" | "never" | undefined;
  readonly headers?: string | undefined;
}

export const Description: MessageCodec<Description> = openMessage<Description>("Description", {
  attributes: ObjectAttributes,
  hasRanges: bool,
  freshMs: optional(uint53),
  reuse: optional(reuse),
  headers: optional(headerLines),
});

/** Ends a claim. Bytes count only if the objects service has recorded them. */
export interface FetchClaimReport {
  readonly id: FetchClaimId;
  readonly failure?: FetchFailure | undefined;
  readonly description?: Description | undefined;
  readonly page?: OriginPage | undefined;
}

export const FetchClaimReport: MessageCodec<FetchClaimReport> = openMessage<FetchClaimReport>("ClaimReport", {
  id: FetchClaimId,
  failure: optional(FetchFailure),
  description: optional(Description),
  page: optional(OriginPage),
});
