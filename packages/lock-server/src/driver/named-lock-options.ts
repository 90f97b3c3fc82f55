/* The settings and ports of a server of named locks. */
import type { Clock, Logger, OptionChecks } from "@holdfast/environment";
import {
  bigintIn,
  checkFunction,
  checkOptions,
  checkText,
  checkUnknownFields,
  integerIn,
  numberIn,
  objectWith,
  U64_MAX,
  wrongType,
} from "@holdfast/environment/stable";
import type { TokenRange } from "@holdfast/lock-protocol";
import { LOCK_LEASE_MAX_MS } from "@holdfast/lock-protocol/stable";

/** A client that may hold locks. */
export interface RecordedLease {
  readonly rid: bigint;
  /** The client's display name. */
  readonly member: string;
  readonly leaseMs: number;
  /** True if the client has no session with the server. A store need not keep this. */
  readonly isRelayed?: boolean;
}

/** A durable record of the clients that have a lease. Changes take effect in the order of the calls. */
export interface LeaseStore {
  /** The leases that earlier servers recorded. */
  list(): Promise<readonly RecordedLease[]>;
  /** Resolves when every later server will list the lease, or with false if there is no space for it. */
  put(lease: RecordedLease): Promise<boolean | void>;
  remove(rid: bigint): Promise<void>;
}

/** Options of a server of named locks. */
export interface NamedLockServerOptions {
  /** The server's term, as its sessions have it: greater than that of every earlier server. */
  readonly term: bigint;
  readonly clock: Clock;
  readonly log?: Logger;
  /** The longest lease that a client may ask for; 5,000 ms by default. */
  readonly leaseMaxMs?: number;
  /** Without a store, a new server grants nothing for `leaseMaxMs`, because any client may still hold locks. */
  readonly store?: LeaseStore;
  /** Resolves if no later server existed when it was called, and rejects otherwise. Required if two servers can run at the same time. */
  readonly check?: () => Promise<void>;
  /**
   * Called in place of `check` when a client renews its lease. It must resolve only if any later server will wait for
   * this lease to run out, counting `leaseMs` from before the call.
   */
  readonly confirmLease?: (leaseMs: number) => Promise<void>;
  /**
   * Reserves a range of lock tokens above all that any server has reserved. Resolves once no later server can reserve
   * them, or with undefined if that is impossible now. Without this option a token is term × 2^40 + counter.
   */
  readonly reserveTokens?: () => Promise<TokenRange | undefined>;
  /** The maximum number of holders and waiters together; 1,048,576 by default. Locks that clients report to a new server may exceed it. */
  readonly claimsMax?: number;
  /** The JavaScript heap that holders and waiters may take, as estimated; unlimited by default. Reported locks may take twice as much. */
  readonly tableBytesMax?: number;
  /** Called when `store`, `check` or `reserveTokens` has failed and the server has stopped. Without it the error is an unhandled rejection. */
  readonly onFatal?: (error: unknown) => void;
}

const OPTIONS: OptionChecks<NamedLockServerOptions> = {
  term: bigintIn(1n, U64_MAX),
  clock: objectWith("now", "at", "yield"),
  log: objectWith("debug", "info", "warn", "error"),
  leaseMaxMs: integerIn(1, LOCK_LEASE_MAX_MS),
  store: objectWith("list", "put", "remove"),
  check: checkFunction,
  confirmLease: checkFunction,
  reserveTokens: checkFunction,
  claimsMax: integerIn(1, Infinity),
  tableBytesMax: numberIn(1, Infinity),
  onFatal: checkFunction,
};

/** @throws TypeError or RangeError that names the wrong option. */
export function checkServerOptions(options: NamedLockServerOptions): void {
  checkOptions<NamedLockServerOptions>("options", options, OPTIONS);
  checkUnknownFields("options", options, OPTIONS);
  OPTIONS.term("term", options.term);
  OPTIONS.clock("clock", options.clock);
}

/** Checks the result of `store.list()`. A lease whose numbers have become texts would end at the wrong time. */
export function checkLeases(leases: readonly RecordedLease[]): void {
  if (!Array.isArray(leases)) throw wrongType("the result of store.list()", "an array of leases", leases);
  for (const [index, lease] of (leases as readonly RecordedLease[]).entries()) {
    const name = `store.list()[${index}]`;
    objectWith()(name, lease);
    bigintIn(0n, U64_MAX)(`${name}.rid`, lease.rid);
    checkText(`${name}.member`, lease.member);
    numberIn(0, Number.MAX_SAFE_INTEGER)(`${name}.leaseMs`, lease.leaseMs);
  }
}

/** Checks a result of `reserveTokens`, which must not be empty, and must not begin before the end of the last one. */
export function checkTokens(tokens: TokenRange, lastEnd: bigint): void {
  const { first, end } = tokens;
  if (typeof first !== "bigint" || typeof end !== "bigint")
    throw wrongType("the result of reserveTokens()", "{ first, end } with two bigints", tokens);
  if (first < lastEnd || end <= first)
    throw new RangeError(
      `reserveTokens() must give new tokens from ${lastEnd} on, not ${first} up to ${end}`,
    );
}
