/* Which failures are tried again, and when. */
import { CancelledError, HoldfastError } from "@holdfast/environment";
import { doublingPause } from "@holdfast/environment/stable";

/** Wait before the second try, in milliseconds; each further one waits twice as long. */
const RETRY_MIN_MS = 1000;
/** Longest wait before a try, in milliseconds. */
const RETRY_MAX_MS = 60_000;

/** True for trouble that may be over when the same is tried again. */
export function isPassing(error: unknown): error is Error {
  return error instanceof HoldfastError && !(error instanceof CancelledError) && error.category === "retry";
}

/** The wait after so many failures in a row, in milliseconds. */
export function retryPause(failuresCount: number): number {
  return doublingPause(failuresCount, RETRY_MIN_MS, RETRY_MAX_MS);
}
