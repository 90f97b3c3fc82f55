/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export type { ReportedLock } from "./lock-entry.ts";
export type { LockPart, SplitLock } from "./lock-families.ts";
export * from "./lock-server.ts";
export type { LockPlace } from "./lock-spans.ts";
export type { LeaseStore, NamedLockServerOptions, RecordedLease } from "./driver/named-lock-options.ts";
export { NamedLockServer } from "./driver/named-lock-server.ts";
export { type ServedLocks, serveLocks, type ServeLocksOptions } from "./driver/serve-locks.ts";
