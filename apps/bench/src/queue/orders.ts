/*
 * What the queue suite asks of its processes.
 */

/** Work on one queue. */
export interface Order {
  readonly store: "holdfast" | "bullmq";
  readonly queue: string;
  readonly concurrency: number;
  /**
   * For so long each job adds its successor, so the number of waiting jobs stays level. If it is absent, each job returns its data, until
   * {@link CLOSE_ORDER}.
   */
  readonly durationMs?: number;
}

/** What a process has done, until its worker was closed. */
export interface Outcome {
  readonly count: number;
  /** When its first and its last job ended, in milliseconds since 1970. */
  readonly firstMs: number;
  readonly lastMs: number;
}

/** The data of each job: about 100 bytes. */
export const DATA: { readonly text: string } = { text: "v".repeat(90) };

/** The completed jobs that a usual queue keeps. */
export const KEPT_COUNT = 1000;

/** In place of an order: closes the worker that has no duration. */
export const CLOSE_ORDER = "close";
