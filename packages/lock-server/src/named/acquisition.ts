/* The state of the table of named locks. */
import type { NameClaim } from "@holdfast/lock-protocol/stable";

/** A client, as the table knows it. */
export interface Acquirer {
  readonly rid: bigint;
  /** Display name. */
  readonly member: string;
}

/** One call for a lock, from its request to its release. */
export interface Acquisition extends NameClaim {
  readonly acquirer: Acquirer;
  /** Undefined until it is granted. */
  token: bigint | undefined;
  /** When it began to wait, or to hold. */
  sinceMs: number;
}

/** A lock that is held or wanted. */
export interface NameEntry<C extends Acquisition = Acquisition> {
  readonly name: string;
  readonly holders: Set<C>;
  /** Exclusive holders. Reports may name two, if one of them has died since; both are then waited for. */
  exclusiveCount: number;
  /** In their order. The first one conflicts with all holders, so every waiter waits for all of them. */
  readonly waiters: Set<C>;
}
