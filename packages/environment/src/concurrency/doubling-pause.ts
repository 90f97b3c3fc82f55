/**
 * How long to wait after a failure, in milliseconds: `firstMs` after the first one, twice as long after each further one, at most `maxMs`.
 *
 * @param failuresCount - Failures in a row, from 1; for a value that falls slowly it need not be whole.
 */
export function doublingPause(failuresCount: number, firstMs: number, maxMs: number): number {
  return Math.min(maxMs, firstMs * 2 ** (failuresCount - 1));
}

/** The pause that follows `pauseMs`, for callers that keep their last pause instead of counting failures. */
export function doubledPause(pauseMs: number, maxMs: number): number {
  return Math.min(maxMs, 2 * pauseMs);
}
