export { LockError, type LockErrorCode } from "./lock-errors.ts";
export {
  Invalidate,
  InvalidateDone,
  LOCK_FORMATS,
  LockGrant,
  LockReport,
  LockRequest,
  ReclaimRequest,
  reclaimRequests,
} from "./lock-messages.ts";
export { conflictTarget, covers, type LockMode, weakerMode } from "./lock-mode.ts";
export { lockIdOf, lockRange, LockRange } from "./lock-range.ts";
export { DeadlockError, LockLostError, LockReleasedError, LockTimeoutError } from "./named-errors.ts";
export {
  type ListedLock,
  LockList,
  type LockParty,
  type NamedLockMode,
  WaitCycle,
  type WaitStep,
} from "./named-messages.ts";
export { RangeIndex } from "./range-index.ts";
export { RelayedReply, RelayedRequest, RoutedRequest } from "./relay-messages.ts";
export type { TokenRange } from "./token-range.ts";
export { termOfWriteSeq, writeSeqOf } from "./write-seq.ts";
