/*
 * Invalidations that could not be sent because the window of their member's session was full.
 *
 * They are retried in order, in batches, after a pause that doubles while the member does not answer. The first answer makes room and
 * resets the pause. Reordering them would be harmless: a member has at most one invalidation per lock, and receives nothing else about that
 * lock before it answers.
 */
import { type Cancel, type Clock, doubledPause } from "@holdfast/environment/internal";
import type { LockServerEffect } from "@holdfast/lock-server";

/** A request to a member to lower or give up a lock. */
export type Invalidation = LockServerEffect & { readonly type: "invalidate" };

/** The first pause, in milliseconds. */
export const PAUSE_MIN_MS = 5;

/** The longest pause, in milliseconds: the most that a retry delays a request for the lock. */
export const PAUSE_MAX_MS = 160;

/** Largest batch of retries. It keeps an iteration of the event loop short when a member has a hundred thousand locks. */
export const AGAIN_MAX = 1024;

interface FullWindow {
  /** Bounded by the number of the member's locks. */
  waiting: Invalidation[];
  pauseMs: number;
  /** Armed exactly while something waits. */
  cancelTimer: Cancel;
}

/** The invalidations that wait, by member. */
export class FullWindows {
  readonly #clock: Clock;
  readonly #again: (invalidations: readonly Invalidation[]) => void;
  readonly #windows: Map<bigint, FullWindow> = new Map();

  /** @param again - Sends invalidations that have waited. */
  constructor(clock: Clock, again: (invalidations: readonly Invalidation[]) => void) {
    this.#clock = clock;
    this.#again = again;
  }

  /** Queues an invalidation that found the window full. */
  add(invalidation: Invalidation): void {
    const { rid } = invalidation;
    const window = this.#windows.getOrInsertComputed(rid, () => ({
      waiting: [],
      pauseMs: PAUSE_MIN_MS,
      cancelTimer: () => {},
    }));
    window.waiting.push(invalidation);
    if (window.waiting.length === 1) this.#arm(window);
  }

  /** Reports that an invalidation was answered, so the member's window has room. */
  answered(rid: bigint): void {
    const window = this.#windows.get(rid);
    if (window === undefined) return;
    if (window.waiting.length === 0) this.#windows.delete(rid);
    // Only a long pause is restarted: answers in quick succession would postpone a short one indefinitely.
    if (window.pauseMs === PAUSE_MIN_MS) return;
    window.pauseMs = PAUSE_MIN_MS;
    if (window.waiting.length > 0) this.#arm(window);
  }

  /** Drops the invalidations of a member that holds no locks any more. */
  forget(rid: bigint): void {
    this.#windows.get(rid)?.cancelTimer();
    this.#windows.delete(rid);
  }

  /** Drops all invalidations. */
  close(): void {
    for (const rid of this.#windows.keys()) this.forget(rid);
  }

  #arm(window: FullWindow): void {
    window.cancelTimer();
    window.cancelTimer = this.#clock.at(this.#clock.now() + window.pauseMs, () => {
      const part = window.waiting.splice(0, AGAIN_MAX);
      window.pauseMs = doubledPause(window.pauseMs, PAUSE_MAX_MS);
      if (window.waiting.length > 0) this.#arm(window);
      this.#again(part);
    });
  }
}
