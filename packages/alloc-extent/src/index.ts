export {
  ExtentError,
  type ExtentErrorCode,
  type ExtentFacts,
  FreeSpaceCorruptError,
  type FreeSpaceCorruptFacts,
  GrantExhaustedError,
} from "./errors.ts";
export { ExtentSet } from "./extent-set.ts";
export { Extent } from "./extent.ts";
export { FreeSpace, FreeSpaceCounters, type FreeSpaceSnapshot } from "./free-space.ts";
export { MEMBER_GRANT_BLOCKS_MAX, QUARANTINE_ALARM_PERCENT, SERVER_GRANT_BLOCKS_MAX } from "./limits.ts";
export { MemberPool, type PoolMarks } from "./member-pool.ts";
export { MetadataGrant, type MetadataGrantSnapshot } from "./metadata-grant.ts";
export { type QuarantineEntry, QuarantineTotals } from "./quarantine.ts";
