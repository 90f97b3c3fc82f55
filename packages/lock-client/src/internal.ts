/* For the packages of this repository: the documented names and all others. Any release may change the others. */
export * from "./events.ts";
export * from "./lock-client.ts";
export type { Lock } from "./driver/held-lock.ts";
export { NamedLockClient } from "./driver/named-lock-client.ts";
export type {
  LeaderOptions,
  ListLocksOptions,
  LockOptions,
  TryLockOptions,
} from "./driver/named-lock-options.ts";
export { checkLockLease, checkLockName, LIST_LOCKS_OPTIONS } from "./driver/named-lock-options.ts";
export { type Relay, RelayedLocks } from "./driver/relayed-locks.ts";
export { type ConnectedLocks, connectLocks, type ConnectLocksOptions } from "./driver/connect-locks.ts";
