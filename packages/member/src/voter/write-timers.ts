/*
 * Timers for the upkeep of a resting server, which looks only for what processes have written (docs/protocols/election.md).
 *
 * They fire together at the next look that shows a write, so an unwritten volume costs no wake of its own. Leases and checks do not use them.
 */
import type { Cancel, Clock } from "@holdfast/environment";
import { REST_LOOK_MS } from "@holdfast/quorum/internal";

/** Calls `onLook` once a second, with true if any process may have written to the device since the call before. */
export type WatchWrites = (onLook: (isWritten: boolean) => void) => Cancel;

interface Timer {
  readonly deadlineMs: number;
  readonly action: () => void;
}

/** They are plain timers except between {@link start} and {@link stop}. */
export class WriteTimers implements Pick<Clock, "at"> {
  readonly #clock: Clock;
  readonly #watchWrites: WatchWrites | undefined;
  readonly #timers: Set<Timer> = new Set();
  #endLooks: Cancel | undefined;
  /** Every new server writes. Until the looks have shown that, they may be unable to show any write. */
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
