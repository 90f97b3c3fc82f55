/*
 * Timers for a resting server's periodic work, which is needed only after some process has written (docs/internals/protocols/election.md).
 *
 * The timers fire together at the next poll that detects a write, so an idle volume causes no wake-ups of its own. Leases and checks do
 * not use them.
 */
import type { Cancel, Clock } from "@holdfast/environment";
import { REST_LOOK_MS } from "@holdfast/quorum/internal";

/** Calls `onLook` once a second, with true if any process may have written to the device since the call before. */
export type WatchWrites = (onLook: (isWritten: boolean) => void) => Cancel;

interface Timer {
  readonly deadlineMs: number;
  readonly action: () => void;
}

/** Timers that wait for a write between {@link start} and {@link stop}, and are ordinary timers otherwise. */
export class WriteTimers implements Pick<Clock, "at"> {
  readonly #clock: Clock;
  readonly #watchWrites: WatchWrites | undefined;
  readonly #timers: Set<Timer> = new Set();
  #endLooks: Cancel | undefined;
  /** True once a poll has detected a write. Every new server writes, so until then the polling may not work on this device. */
  #areWritesVisible = false;

  constructor(clock: Clock, watchWrites: WatchWrites | undefined) {
    this.#clock = clock;
    this.#watchWrites = watchWrites;
  }

  start(): void {
    this.#endLooks ??= this.#watchWrites?.((isWritten) => {
      this.#areWritesVisible ||= isWritten;
      if (isWritten) this.#fireBefore(this.#clock.now() + REST_LOOK_MS);
    });
  }

  stop(): void {
    this.#endLooks?.();
    this.#endLooks = undefined;
    this.#areWritesVisible = false;
    this.#fireBefore(Number.POSITIVE_INFINITY);
  }

  at(deadlineMs: number, action: () => void): Cancel {
    if (!this.#areWritesVisible) return this.#clock.at(deadlineMs, action);
    const timer = { deadlineMs, action };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  #fireBefore(limitMs: number): void {
    const due = [...this.#timers].filter(({ deadlineMs }) => deadlineMs <= limitMs);
    for (const timer of due) if (this.#timers.delete(timer)) timer.action();
  }
}
