/*
 * What the queue suite asks of its processes.
 */

/** Work on one queue for a while. Each job adds its successor, so the number of waiting jobs stays level. */
export interface Order {
  readonly store: "holdfast" | "bullmq";
  readonly queue: string;
  readonly concurrency: number;
  readonly durationMs: number;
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

/** In place of an order: asks for the resident bytes of the process. */
export const MEMORY_QUESTION = "memory";
