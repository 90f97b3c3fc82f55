/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./cache-note.ts";
export * from "./fetch-claims/claims.ts";
export type * from "./fetch-claims/events.ts";
export * from "./object-note.ts";
export { type ObjectShape, PIECE_UNIT_BYTES, type PiecePlan, planPieces } from "./pieces.ts";
export * from "./protocol/fetch-claim-messages.ts";
export * from "./protocol/commands.ts";
export {
  type FailureKind,
  type FetcherRole,
  LEFT_OUT_CHARACTERS_MAX,
  TROUBLE_CHARACTERS_MAX,
} from "./protocol/kinds.ts";
export * from "./protocol/status-messages.ts";
export * from "./protocol/wait-messages.ts";
export { type ByteRange, roundDown } from "./ranges.ts";
export * from "./read-ahead.ts";
export { objectInfo } from "./object-info.ts";
