/* The time limit of a wait, which notices if its own process stands still. An answer may then lie unread when the limit ends. */
import type { Cancel, Clock } from "@holdfast/environment";

/** A long limit passes in steps, so that a pause is noticed also if it ends shortly before the limit. */
const STEP_MS = 500;

/** A timer that is less late shows only a busy process. */
const PAUSE_MS_MIN = 50;

/** Calls `onEnd` after `limitMs`, with the longest pause of this process meanwhile, or 0. */
export function timeLimit(clock: Clock, limitMs: number, onEnd: (pausedMs: number) => void): Cancel {
  const endMs = clock.now() + limitMs;
  let pausedMs = 0;
  let cancel: Cancel;
  const step = (): void => {
    const dueMs = Math.min(endMs, clock.now() + STEP_MS);
    cancel = clock.at(dueMs, () => {
      const nowMs = clock.now();
      if (nowMs - dueMs >= PAUSE_MS_MIN) pausedMs = Math.max(pausedMs, nowMs - dueMs);
      if (dueMs < endMs && nowMs < endMs) step();
      else onEnd(pausedMs);
    });
  };
  step();
  return () => cancel();
}
