/*
 * What members tell and ask about the owners of ephemeral items (docs/internals/protocols/lifetimes.md).
 */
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

/** Command numbers. */
export const ItemOwnerCommand = { report: 125, findEnded: 126, census: 127 } as const;

/** The scope of the items that end only with their member. */
export const MEMBER_SCOPE = 0;

/** Open scopes of one member, which fit one report. */
export const OPEN_SCOPES_MAX = 65_536;

/** Owners in one question. */
export const OWNERS_PER_MESSAGE = 4096;

/** The scopes in which a member has written ephemeral items. */
export interface ScopeReport {
  /** Rises, because an old report may be repeated after a newer one. */
  readonly version: number;
  /** The scopes from 1 to this one have ended unless they are open. */
  readonly lastScope: number;
  readonly open: readonly number[];
}

export const ScopeReport: MessageCodec<ScopeReport> = openMessage("ScopeReport", {
  version: uint53,
  lastScope: uint,
  open: array(uint, OPEN_SCOPES_MAX),
});

/** The owner of ephemeral items: one scope of one member. */
export interface MemberScope {
  readonly rid: bigint;
  readonly scope: number;
}

/** Asks which owners have ended. */
export interface FindEndedRequest {
  readonly owners: readonly MemberScope[];
}

export const FindEndedRequest: MessageCodec<FindEndedRequest> = openMessage("FindEndedRequest", {
  owners: array(openMessage<MemberScope>("MemberScope", { rid: uint64, scope: uint }), OWNERS_PER_MESSAGE),
});

/** The answer, in the order of the question. */
export const FindEndedReply: MessageCodec<{ readonly haveEnded: readonly boolean[] }> = openMessage(
  "FindEndedReply",
  { haveEnded: array(bool, OWNERS_PER_MESSAGE) },
);

/** Members and open scopes in one census, together; they fit a frame. */
export const CENSUS_ENTRIES_MAX = 32_768;

/** One member in a census. */
export interface CountedMember {
  readonly rid: bigint;
  /** Undefined: ask for each owner. The member has not reported yet, or has too many. */
  readonly scopes: ScopeReport | undefined;
}

/** All owners that live at one moment. The owners of other members have ended. */
export interface OwnerCensus {
  readonly members: readonly CountedMember[];
}

export const OwnerCensus: MessageCodec<OwnerCensus> = openMessage("OwnerCensus", {
  members: array(
    openMessage<CountedMember>("CountedMember", { rid: uint64, scopes: optional(ScopeReport) }),
    CENSUS_ENTRIES_MAX,
  ),
});

/** True if a scope has ended, by the report of its living member. */
export function hasScopeEnded(
  scope: number,
  { lastScope, open }: { readonly lastScope: number; readonly open: ReadonlySet<number> },
): boolean {
  return scope !== MEMBER_SCOPE && scope <= lastScope && !open.has(scope);
}
