export { type ServedLocks, serveLocks, type ServeLocksOptions } from "./driver/serve-locks.ts";
export type { LeaseStore, NamedLockServerOptions, RecordedLease } from "./driver/named-lock-options.ts";
export { NamedLockServer } from "./driver/named-lock-server.ts";
export type { ReportedLock } from "./lock-entry.ts";
export type { LockPart, SplitLock } from "./lock-families.ts";
export {
  LockServer,
  type LockServerConfig,
  type LockServerCounts,
  type LockServerEffect,
  type LockServerEvent,
} from "./lock-server.ts";
export type { LockPlace } from "./lock-spans.ts";
