export { type ConnectedLocks, connectLocks, type ConnectLocksOptions } from "./driver/connect-locks.ts";
export type { Lock } from "./driver/held-lock.ts";
export { NamedLockClient } from "./driver/named-lock-client.ts";
export type {
  LeaderOptions,
  ListLocksOptions,
  LockOptions,
  NamedLockClientOptions,
  TryLockOptions,
} from "./driver/named-lock-options.ts";
export { type Relay, RelayedLocks } from "./driver/relayed-locks.ts";
export type {
  LockClientConfig,
  LockClientCounts,
  LockClientEffect,
  LockClientEvent,
  WaitFailure,
} from "./events.ts";
export { LockClient } from "./lock-client.ts";
export type { LockState } from "./lock-state.ts";
