/* What goes into the claims of a cache, and what comes out. */
import type { PiecePlan } from "../pieces.ts";
import type { FetchClaim } from "../protocol/fetch-claim-messages.ts";
import type { FetcherRole } from "../protocol/kinds.ts";
import type { FetchFailure, OriginPage, WaitReply } from "../protocol/wait-messages.ts";
import type { ByteRange } from "../ranges.ts";

/** One version of an object. Another version has another id. */
export interface WantedObject {
  readonly id: number;
  readonly size: number;
  readonly version: string;
  readonly sha256?: Uint8Array | undefined;
  /** The member that may already hold the object's bytes, because it had to read them to describe the object. */
  readonly describer?: bigint | undefined;
}

/** A member's request. */
export interface Asker {
  readonly rid: bigint;
  /** Identifies the wait; 0 if no reader waits for the answer. */
  readonly ticket: number;
  readonly name: string;
  readonly mayFetch: boolean;
  readonly waitedMs: number;
  /** True if the reader wants to be told of an outage, instead of waiting for its end. */
  readonly hasFallback?: boolean | undefined;
}

/** A reader needs the byte at `offset`. `gaps` are the parts of the plan that the volume lacks. */
export interface RangeWanted {
  readonly type: "range-wanted";
  readonly asker: Asker;
  readonly object: WantedObject;
  readonly offset: number;
  readonly plan: PiecePlan;
  readonly gaps: readonly ByteRange[];
}

/** The events that the driver may pass to {@link Claims}. */
export type FetchClaimsEvent =
  | RangeWanted
  /** With `hasStale`, an old version can be served, so the reader does not wait for an origin in trouble. */
  | { readonly type: "name-wanted"; readonly asker: Asker; readonly hasStale: boolean }
  | { readonly type: "page-wanted"; readonly asker: Asker; readonly after: string }
  | { readonly type: "withdrawn"; readonly rid: bigint; readonly ticket: number }
  | { readonly type: "offered"; readonly rid: bigint; readonly role: FetcherRole; readonly stallMs: number }
  | { readonly type: "renewed"; readonly rid: bigint; readonly claim: number }
  | {
      readonly type: "reported";
      readonly rid: bigint;
      readonly claim: number;
      readonly failure?: FetchFailure | undefined;
      readonly page?: OriginPage | undefined;
    }
  /** The origin has answered, and the answer is being committed. The member is free for another claim meanwhile. */
  | { readonly type: "committing"; readonly rid: bigint; readonly claim: number }
  /** These bytes are committed, regardless of which member fetched them. */
  | { readonly type: "recorded"; readonly object: number; readonly range: ByteRange }
  | { readonly type: "object-dropped"; readonly object: number }
  | { readonly type: "disconnected"; readonly rid: bigint }
  /** `expectsFiller`: a filler has served this cache, so a reader that the origin denies waits for the next one. */
  | { readonly type: "configured"; readonly capacityBytes: number; readonly expectsFiller: boolean }
  | { readonly type: "tick" };

/** How a claim ended. */
export type FetchClaimEnd = "done" | "failed" | "returned" | "lost" | "stalled";

/** The effects that {@link Claims} may ask the driver to perform. */
export type FetchClaimsEffect =
  | { readonly type: "answer"; readonly rid: bigint; readonly ticket: number; readonly reply: WaitReply }
  | { readonly type: "grant"; readonly rid: bigint; readonly claim: FetchClaim }
  | {
      readonly type: "end-claim";
      readonly rid: bigint;
      readonly claim: number;
      readonly reason: FetchClaimEnd;
    }
  | { readonly type: "report-poison"; readonly name: string; readonly message: string };
