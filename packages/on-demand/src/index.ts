export { Claims } from "./fetch-claims/claims.ts";
export type {
  Asker,
  FetchClaimEnd,
  FetchClaimsEffect,
  FetchClaimsEvent,
  RangeWanted,
  WantedObject,
} from "./fetch-claims/events.ts";
export { type ObjectShape, type PiecePlan, planPieces } from "./pieces.ts";
export { ClaimedRange, FetchClaim } from "./protocol/fetch-claim-messages.ts";
export { ClaimCommand } from "./protocol/commands.ts";
export type { FailureKind, FetcherRole } from "./protocol/kinds.ts";
export { CacheActivity } from "./protocol/status-messages.ts";
export {
  FetchFailure,
  OriginPage,
  PageEntry,
  RangeWish,
  WaitCause,
  WaitReply,
} from "./protocol/wait-messages.ts";
export type { ByteRange } from "./ranges.ts";
export { type AheadRange, ReadAhead } from "./read-ahead.ts";
