/* The undocumented names that the standalone packages need. They depend on this package by a range, so these names keep their types and behaviour. */
export { type BodyCodec, NameGrant, NamesRelease } from "./hand-over-messages.ts";
export { LOCK_REFUSALS, lockErrorOf } from "./lock-errors.ts";
export { describeCycle } from "./named-errors.ts";
export {
  DEFAULT_LOCK_LEASE_MS,
  LeaseLength,
  LOCK_LEASE_MAX_MS,
  LOCK_LEASE_MIN_MS,
  NameClaim,
  NAMED_LOCK_COMMANDS,
  NAMED_LOCK_LIMITS,
  NAMED_LOCK_REFUSALS,
  NamesQuery,
  NamesReport,
  type ReportedName,
  wireDuration,
} from "./named-messages.ts";
export { RELAYED_CLAIMS_MAX } from "./relay-messages.ts";
export { WRITE_SEQ_COUNTER_BITS } from "./write-seq.ts";
