/*
 * The interface of a member's lock client, and its ports.
 */
import type { Cancel, Clock, Logger } from "@holdfast/environment";
import type { LockClientCounts } from "@holdfast/lock-client";
import type { LockMode, LockReport } from "@holdfast/lock-protocol";
import type { Respond } from "@holdfast/volume";
import type { KeyRange } from "@holdfast/wire-format";

/** One use of a lock by one local user. */
export interface LockHold {
  readonly range: KeyRange;
  readonly mode: LockMode;
  /** The fencing token: of this WRITE grant, or of the last write grant known when READ was granted (0 if none). */
  readonly writeSeq: bigint;
  /** True while the server waits for this lock to be given up. */
  readonly isDemanded?: boolean;
  /** Ends the use. Exactly once: a second call is a broken invariant. */
  release(): void;
}

/** The settings and ports of a lock client. */
export interface LockClientOptions {
  /** Called after WRITE was refused as read-only. Rejects with the reason, or resolves if the range accepts writes again. */
  readonly checkWritable?: (range: KeyRange) => Promise<void>;
  /** The error for waits that the server refuses because the membership has ended. */
  readonly goneError?: () => Error;
  /** Describes the known reason why locks are not granted, for the errors of cancelled waits. */
  readonly obstacle?: () => string | undefined;
  /** Sends a request to the server; `done` is called exactly once, also on a new server, as `ClientSession.call`. */
  call(command: number, body: Uint8Array, done: (error: number, body: Uint8Array) => void): Cancel;
  /** Command number of LOCK. */
  readonly commandLock: number;
  /** Command number of a LOCK that may be refused as served. By default no request can be refused that way. */
  readonly commandLockUnlessServed?: number;
  /** How long a fetched lock is used before a revocation is handled, in milliseconds; 0 by default. */
  readonly holdTimeMs?: number;
  /** Idle locks kept before the oldest is given back, one per acquire. */
  readonly idleLimit: number;
  /**
   * Writes back and records the dirty items of the range; also drops its caches when `to` is "null". Called before an invalidation is
   * answered. It never waits for a lock. A rejection goes to {@link onError}.
   */
  flush(range: KeyRange, to: LockMode): Promise<void>;
  /**
   * Called for each grant. The waiters run after it has returned or resolved. If it fails, they fail with the same error and the lock
   * is given back.
   */
  onGrant?(range: KeyRange, mode: LockMode, manifestVersion: bigint): Promise<void> | void;
  /** Called when a flush fails. The invalidation stays unanswered, and the member must stop or be evicted. */
  onError(error: unknown): void;
  readonly clock: Clock;
  readonly log: Logger;
}

/** The locks of one member, for its users. */
export interface LockClientDriver {
  /**
   * Returns a cached lock synchronously, or undefined if the lock must be acquired. Cheapest with a prepared `LockRange`. Unlike
   * {@link acquire} it never yields, so a long loop of calls must yield to the event loop itself.
   */
  tryAcquire(range: KeyRange, mode: LockMode): LockHold | undefined;
  /** True if {@link tryAcquire} would give READ. A synchronous read needs no hold, because no lock is given away before it ends. */
  mayRead?(range: KeyRange): boolean;
  /**
   * Waits for a lock. A caller acquires several locks in key order, and must not wait for a lock that it holds itself.
   *
   * @throws `LockError` `ERR_HOLDFAST_LOCK_*`
   * @throws `CancelledError` when `signal` aborts first. The grant may still arrive, and is then cached.
   */
  acquire(range: KeyRange, mode: LockMode, signal?: AbortSignal): Promise<LockHold>;
  /** Like {@link acquire}, but resolves with undefined if the server would rather execute the operation itself. */
  acquireUnlessServed(range: KeyRange, mode: LockMode, signal?: AbortSignal): Promise<LockHold | undefined>;
  /** Like {@link acquire}, for READ on a span. If the server refuses it, resolves with the first bytes of the ranges that block it. */
  acquireSpan?(span: KeyRange, signal?: AbortSignal): Promise<LockHold | { readonly obstacles: Uint8Array }>;
  /** Handles an INVALIDATE from the server. `respond` is called once, when the mode is given up. */
  handleInvalidate(body: Uint8Array, respond: Respond): void;
  /** Flushes and returns a WRITE lock before the server demands it. Does nothing if this member lacks that lock. */
  giveBack?(range: KeyRange): void;
  /** Lists the held locks for a new server. Call it after {@link onNewServer}, with no await in between. */
  report(): LockReport[];
  /** Switches to the server of this term. Invalidations from earlier servers are declined, and their grants ignored. */
  onNewServer(term: bigint): void;
  /** The member was evicted: it holds nothing, and every acquire, waiting and future, fails with `error`. */
  loseAll(error: Error): void;
  /** See {@link LockClientOptions.obstacle}. */
  obstacle?(): string | undefined;
  stats(): LockClientCounts;
}
