/*
 * Schedules a job: one interval after its last start, at once when it is woken, and with growing pauses after a failure. A wake-up
 * during a run is remembered, because its cause may have come too late for that run.
 */
import { doublingPause, type Clock, onAbort } from "@holdfast/environment/internal";

/** Pause after a first failure, in milliseconds; each further one is twice as long. */
const RETRY_MIN_MS = 5000;

/** Longest pause after a failure, in milliseconds: a daily backup must not wait for the next day. */
const RETRY_MAX_MS = 600_000;

/** When to run. */
export interface Schedule {
  /** Time from one start to the next. `Infinity`: the job runs until it succeeds, and then only when it is woken. */
  readonly everyMs: number;
  readonly clock: Clock;
  /** Stops the schedule. A run in progress ends by itself. */
  readonly signal: AbortSignal;
}

/** Wakes jobs that wait for their next run. */
export class ReplicationJobAlarm {
  #isRung = false;
  #ring: PromiseWithResolvers<void> = Promise.withResolvers();

  /** Starts a run at once, or right after the current one. */
  wake(): void {
    this.#isRung = true;
    this.#ring.resolve();
  }

  /** Waits until it is woken (true), or until that time, or until the signal aborts. */
  async wait({ clock, signal }: Schedule, untilMs: number): Promise<boolean> {
    if (!this.#isRung && !signal.aborted) {
      const ring = Promise.withResolvers<void>();
      this.#ring = ring;
      const cancelTimer = clock.at(untilMs, () => ring.resolve());
      const unwatch = onAbort(signal, () => ring.resolve());
      await ring.promise;
      cancelTimer();
      unwatch();
    }
    const isWoken = this.#isRung;
    this.#isRung = false;
    return isWoken;
  }
}

/**
 * Runs `task` again and again until the signal aborts.
 *
 * @param task - Resolves with false to be retried soon. `isRetry` is true for such a retry, and false for a regular run.
 */
export async function repeat(
  schedule: Schedule,
  alarm: ReplicationJobAlarm,
  task: (isRetry: boolean) => Promise<boolean>,
): Promise<void> {
  const { everyMs, clock, signal } = schedule;
  let dueMs = clock.now();
  let failuresCount = 0;
  let isWoken = false;
  while (!signal.aborted) {
    const isRetry = !isWoken && clock.now() < dueMs;
    if (!isRetry) dueMs = clock.now() + everyMs;
    failuresCount = (await task(isRetry)) ? 0 : failuresCount + 1;
    const pauseMs = doublingPause(failuresCount, RETRY_MIN_MS, RETRY_MAX_MS);
    isWoken = await alarm.wait(
      schedule,
      failuresCount === 0 ? dueMs : Math.min(clock.now() + pauseMs, dueMs),
    );
  }
}
