/*
 * What a lock client is told, what it asks of its driver, and what it counts.
 */
import type { LockMode, LockRange } from "@holdfast/lock-protocol";
import type { LockState } from "./lock-state.ts";

/** Settings of a lock client. */
export interface LockClientConfig {
  /** The number of idle locks to keep. Above this limit, each `shrink` releases the oldest idle lock. */
  readonly idleLimit: number;
}

/** The events that a lock client handles. */
export type LockClientEvent =
  /** A local user wants a mode; `waiter` is the driver's name for it. */
  | {
      readonly type: "acquire";
      readonly waiter: number;
      readonly range: LockRange;
      readonly mode: "read" | "write";
    }
  /** A local user no longer waits; nothing happens if it was served. */
  | { readonly type: "cancel"; readonly waiter: number; readonly range: LockRange }
  /** The request in flight was granted. */
  | {
      readonly type: "granted";
      readonly range: LockRange;
      readonly mode: LockMode;
      readonly writeSeq: bigint;
      readonly term: bigint;
      readonly manifestVersion: bigint;
    }
  /** The request in flight was refused; `error` is passed on to its waiters. */
  | {
      readonly type: "refused";
      readonly range: LockRange;
      readonly refusal: number;
      readonly error?: unknown;
    }
  /** The owner has made use of a grant: its waiters may go. */
  | { readonly type: "settled"; readonly range: LockRange }
  /** The owner could not make use of a grant: its waiters fail and it is given back. */
  | { readonly type: "settle-failed"; readonly range: LockRange; readonly error: unknown }
  /** A server demands a mode back; `invalidation` is the driver's name for the demand. */
  | {
      readonly type: "invalidate";
      readonly invalidation: number;
      readonly id: string;
      readonly to: LockMode;
      readonly term: bigint;
    }
  /** The flush of a range has ended: nothing dirty is left under what was given up. */
  | { readonly type: "flushed"; readonly range: LockRange }
  /** The member has met the server of this term. */
  | { readonly type: "new-server"; readonly term: bigint }
  /** Every acquire goes by here when there are more idle locks than the limit. */
  | { readonly type: "shrink" }
  /** Another member will soon want this WRITE lock. It is flushed and returned when its present users have ended. */
  | { readonly type: "give-back"; readonly range: LockRange }
  /** No more acquires; demands are still served. */
  | { readonly type: "shut-down" }
  /** The member was evicted: it holds nothing any more. */
  | { readonly type: "lose-all" };

/** The reasons why a waiter fails, other than a refusal code. */
export type WaitFailure = "closed" | "lost" | "overlap" | "protocol" | "unsettled";

/** The effects that a lock client requests from its driver. */
export type LockClientEffect =
  /** Send LOCK; the answer comes back as `granted` or `refused`. */
  | {
      readonly type: "request";
      readonly range: LockRange;
      readonly mode: LockMode;
      readonly held: LockMode;
    }
  /** Hand the grant to the owner; answer `settled` or `settle-failed`. */
  | {
      readonly type: "settle";
      readonly range: LockRange;
      readonly mode: LockMode;
      readonly manifestVersion: bigint;
    }
  /** Write back what is dirty under the range, drop what `to` does not allow; answer `flushed`. */
  | { readonly type: "flush"; readonly range: LockRange; readonly to: LockMode }
  /** Answer a demand: this member now holds `mode`. */
  | { readonly type: "answer"; readonly invalidation: number; readonly mode: LockMode }
  /** Answer a demand with an error; nothing was given up. */
  | { readonly type: "decline"; readonly invalidation: number; readonly refusal: number }
  /** A waiter is now a user of `lock` under `mode`. */
  | {
      readonly type: "admit";
      readonly waiter: number;
      readonly lock: LockState;
      readonly mode: LockMode;
    }
  /** A waiter gets nothing; `error` is what `refused` or `settle-failed` brought. */
  | {
      readonly type: "fail";
      readonly waiter: number;
      readonly cause: WaitFailure | number;
      readonly error?: unknown;
    }
  /** The server sent what it may not. */
  | { readonly type: "reject-server"; readonly reason: string };

/** Counts for status pages, metrics and leak tests. */
export interface LockClientCounts {
  readonly lockCount: number;
  readonly idleCount: number;
  readonly userCount: number;
  readonly waiterCount: number;
}
