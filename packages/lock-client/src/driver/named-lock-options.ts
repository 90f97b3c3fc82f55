/* The arguments of named locks, and their checks. */
import { type Cancel, type Clock, type Logger, type OptionChecks, utf8 } from "@holdfast/environment";
import {
  bigintIn,
  checkFunction,
  checkOptions,
  checkSignal,
  checkText,
  checkUnknownFields,
  integerIn,
  numberIn,
  objectWith,
  oneOf,
  textUpTo,
  wrongType,
} from "@holdfast/environment/stable";
import type { NamedLockMode } from "@holdfast/lock-protocol";
import { LOCK_LEASE_MAX_MS, LOCK_LEASE_MIN_MS, NAMED_LOCK_LIMITS } from "@holdfast/lock-protocol/stable";
import { HeldLock, type Lock } from "./held-lock.ts";

/** Takes the answer to a request. Error 0 is success. */
export type Done = (error: number, body: Uint8Array) => void;

/** Decides how much longer than usual a lease lasts. */
interface LeaseStretcher {
  /** A renewal was granted so many milliseconds after its request. */
  renewed(tookMs: number): void;
  /** The milliseconds that should replace `stretchMs`; undefined if it fits. */
  nextStretchMs(lease: { plainMs: number; stretchMs: number; outlastsServer: boolean }): number | undefined;
}

/** The settings and ports of a client of named locks. */
export interface NamedLockClientOptions {
  /** `call` of a session: requests arrive once and in order, and `done` is never called synchronously. */
  readonly call: (command: number, body: Uint8Array, done: Done) => Cancel;
  readonly clock: Clock;
  readonly log?: Logger;
  /** Display name of this client in lists and cycles. */
  readonly name?: string;
  /** How long others wait for this client's locks when it falls silent: 100 to 600,000 ms, 5,000 by default. */
  readonly leaseMs?: number | undefined;
  /** Extends the lease while this client responds slowly. Without it the lease has a fixed length. */
  readonly stretcher?: LeaseStretcher | undefined;
  /** Says why the session has no server, for the error of a wait that has ended. Undefined while it has one. */
  readonly obstacle?: (() => string | undefined) | undefined;
}

/** How to try a lock. */
export interface TryLockOptions {
  /** "exclusive" by default. */
  readonly mode?: NamedLockMode | undefined;
  /** Cancels the wait. It has no effect on a granted lock. */
  readonly signal?: AbortSignal | undefined;
  /** Limits the wait, in milliseconds. With 0 the lock is granted only if it is free. */
  readonly timeoutMs?: number | undefined;
}

/** How to wait for a lock. */
export interface LockOptions extends TryLockOptions {
  /**
   * The locks, or their tokens, that the caller keeps while it waits. Deadlocks among such callers are refused at once. "all" means every lock
   * of this client, for programs that do one thing at a time.
   */
  readonly holding?: readonly (Lock | bigint)[] | "all" | undefined;
}

/** How to become a leader. */
export interface LeaderOptions {
  /** Cancels the wait, and later ends the leadership. */
  readonly signal?: AbortSignal | undefined;
  /** Limits the wait, in milliseconds. */
  readonly timeoutMs?: number | undefined;
}

/** Which locks to list. */
export interface ListLocksOptions {
  /** Lists only the locks whose names begin with this prefix. */
  readonly prefix?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A term of 64 bits and a counter of 40. */
const checkToken = bigintIn(0n, (1n << 104n) - 1n);

/** Checks of {@link LeaderOptions}. */
export const LEADER_OPTIONS: OptionChecks<LeaderOptions> = {
  signal: checkSignal,
  timeoutMs: numberIn(0, Infinity),
};

/** Checks of {@link TryLockOptions}. */
export const TRY_OPTIONS: OptionChecks<TryLockOptions> = {
  ...LEADER_OPTIONS,
  mode: oneOf("exclusive", "shared"),
};

/** Checks of {@link LockOptions}. */
export const LOCK_OPTIONS: OptionChecks<LockOptions> = {
  ...TRY_OPTIONS,
  holding: (name, value) => {
    if (value === "all") return;
    if (!Array.isArray(value)) throw wrongType(name, 'an array of locks or tokens, or "all"', value);
    for (const [index, held] of value.entries()) {
      if (typeof held === "bigint") checkToken(`${name}[${index}]`, held);
      else if (!(held instanceof HeldLock)) throw wrongType(`${name}[${index}]`, "a lock or a token", held);
    }
  },
};

/** Checks of {@link ListLocksOptions}. */
export const LIST_LOCKS_OPTIONS: OptionChecks<ListLocksOptions> = {
  prefix: textUpTo(NAMED_LOCK_LIMITS.nameBytes),
  signal: checkSignal,
};

const CLIENT_OPTIONS: OptionChecks<NamedLockClientOptions> = {
  call: checkFunction,
  clock: objectWith("now", "at"),
  log: objectWith("debug", "info", "warn", "error"),
  name: textUpTo(NAMED_LOCK_LIMITS.memberLength),
  leaseMs: checkLockLease,
  stretcher: objectWith("renewed", "nextStretchMs"),
  obstacle: checkFunction,
};

/** @throws TypeError or RangeError that names the wrong option. */
export function checkClientOptions(options: NamedLockClientOptions): void {
  checkOptions<NamedLockClientOptions>("options", options, CLIENT_OPTIONS);
  checkUnknownFields("options", options, CLIENT_OPTIONS);
  CLIENT_OPTIONS.call("call", options.call);
  CLIENT_OPTIONS.clock("clock", options.clock);
}

/** Accepts the length of a lease, in milliseconds. */
export function checkLockLease(name: string, value: unknown): void {
  integerIn(LOCK_LEASE_MIN_MS, LOCK_LEASE_MAX_MS)(name, value);
}

/** Accepts the name of a lock. */
export function checkLockName(name: unknown): void {
  checkText("name", name);
  const { nameBytes } = NAMED_LOCK_LIMITS;
  // A UTF-16 unit takes three bytes at most, so short names need not be encoded.
  const { length } = 3 * name.length <= nameBytes ? name : utf8.encode(name);
  if (length === 0 || length > nameBytes)
    throw new RangeError(`the name of a lock must have 1 to ${nameBytes} bytes, not ${length}`);
}
