/* Shares one answer among callers, so that the cost for the cluster does not grow with the number of viewers. */
import { monotonicMs } from "@holdfast/environment/real-time";

/**
 * Wraps `ask` so that callers share a call in flight, or its cached recent result. Failures are shared too.
 *
 * @param restMs - How long an outcome is reused, given how long it took.
 */
export function reused<T>(ask: () => Promise<T>, restMs: (tookMs: number) => number): () => Promise<T> {
  let answer: Promise<T> | undefined;
  let untilMs = 0;
  return () => {
    const beganMs = monotonicMs();
    if (answer !== undefined && beganMs < untilMs) return answer;
    untilMs = Infinity;
    answer = ask().finally(() => {
      untilMs = monotonicMs() + restMs(monotonicMs() - beganMs);
    });
    return answer;
  };
}
