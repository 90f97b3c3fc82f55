/*
 * Detects a device that does not answer.
 *
 * The limit is counted in slices, each with its own timer. After a pause, a process finds its timers due and its I/O complete at the same
 * moment, and may handle either first. With slices, the pause uses up one slice instead of the whole limit.
 */
import type { Clock } from "@holdfast/environment";

const SLICES = 4;

/** The time after which a task counts as stalled, and the error for that case. */
export interface StallLimit {
  readonly limitMs: number;
  /** The limit, extended for the device's latency. Called after each slice. */
  readonly longerLimitMs?: (() => number) | undefined;
  readonly clock: Clock;
  /** Called once, when the task has stalled. */
  readonly onStall: () => Error;
}

/**
 * Waits for a task until the limit. A later result or error is ignored, because the stall has already been reported.
 *
 * @throws The task's error, or the error that `onStall` returns.
 */
export function unlessStalled<T>(task: Promise<T>, limit: StallLimit): Promise<T> {
  const { limitMs, longerLimitMs, clock, onStall } = limit;
  const outcome = Promise.withResolvers<T>();
  let slicesCount = 0;
  let cancelTimer = armSlice();
  task.then(
    (value) => {
      cancelTimer();
      outcome.resolve(value);
    },
    (error: unknown) => {
      cancelTimer();
      outcome.reject(error);
    },
  );
  return outcome.promise;

  function armSlice(): () => void {
    return clock.at(clock.now() + limitMs / SLICES, () => {
      slicesCount += 1;
      if (slicesCount < SLICES * Math.max(1, (longerLimitMs?.() ?? 0) / limitMs)) cancelTimer = armSlice();
      else outcome.reject(onStall());
    });
  }
}
