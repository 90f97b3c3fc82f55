/* The wake-up signal for the loop of a worker or a follower. */
import { nodeClock } from "@holdfast/platform-node";

/** Timers stop while a machine sleeps, but due times pass. So a wait for such a time lasts at most this long. */
export const DUE_WAIT_MS_MAX: number = 60_000;

/** Wakes a waiting loop. No wake-up is lost: a `ring` between two waits ends the next wait at once. */
export class Alarm {
  /** True if it has rung since the last reset. */
  hasRung = false;
  #rung: PromiseWithResolvers<void> = Promise.withResolvers();

  readonly ring = (): void => {
    this.hasRung = true;
    this.#rung.resolve();
  };

  /** Resolves at a ring, or when the clock has reached the deadline. Call {@link Alarm.reset} before looking at what has changed. */
  async wait(deadlineMs: number): Promise<void> {
    const cancel = deadlineMs === Infinity ? undefined : nodeClock.at(deadlineMs, this.ring);
    await this.#rung.promise;
    cancel?.();
  }

  /** Resolves at the next ring. Several callers may wait. */
  next(): Promise<void> {
    if (this.hasRung) this.reset();
    return this.#rung.promise;
  }

  reset(): void {
    this.hasRung = false;
    this.#rung = Promise.withResolvers();
  }
}
