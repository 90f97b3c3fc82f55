/*
 * What the contention suite asks of its processes, and what they answer.
 */

/** Work that is repeated, one call at a time, for a while. */
export interface Order {
  readonly work: "put" | "count" | "count-in-redis" | "write-five" | "read-five";
  readonly dataset: string;
  /** The counter's key, or the prefix of the keys that are put. */
  readonly key: string;
  readonly durationMs: number;
}

/** What a process has done. */
export interface Outcome {
  /** Calls that succeeded. */
  readonly count: number;
  readonly tookMs: number;
  /** The longest call. */
  readonly worstMs: number;
}
