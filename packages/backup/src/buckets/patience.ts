/*
 * Decides how long a failed request is repeated. Work that has just begun reports an outage at once. A long transfer waits, because it would
 * have to begin again.
 */
import { MIB } from "@holdfast/environment/internal";

/** A request that has failed. */
export interface Setback {
  /** From 1. */
  readonly failuresCount: number;
  readonly sinceFirstFailureMs: number;
  readonly wasSilent: boolean;
}

/** The pauses between the attempts of any request. */
const PAUSES_MS = [50, 250, 900];

/** Work is long from this size on. */
export const LONG_BYTES: number = MIB;

/** A round trip costs as much time as this many bytes, so many small files are long work too. */
const REQUEST_BYTES = LONG_BYTES / 32;

/** Long work repeats a request at this interval, for this time. */
const LONG_PAUSE_MS = 2000;
const LONG_WAIT_MS = 30_000;

/** The patience of one piece of work, such as a round or a restore. */
export class Patience {
  #sizeBytes = 0;

  /** Counts a transfer that a failure of the work would waste. */
  add(sizeBytes: number): void {
    this.#sizeBytes += Math.max(sizeBytes, REQUEST_BYTES);
  }

  /** The pause before the next attempt. Undefined means an outage, for which the work's other requests then do not wait either. */
  pauseAfter({ failuresCount, sinceFirstFailureMs, wasSilent }: Setback): number | undefined {
    const pauseMs = PAUSES_MS[failuresCount - 1];
    if (this.#sizeBytes >= LONG_BYTES && sinceFirstFailureMs < LONG_WAIT_MS) return pauseMs ?? LONG_PAUSE_MS;
    // After silence, further attempts would multiply its limit.
    if (pauseMs !== undefined && !wasSilent) return pauseMs;
    this.#sizeBytes = 0;
    return undefined;
  }
}
