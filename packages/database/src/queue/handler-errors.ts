/* The errors with which a handler chooses what becomes of its job. */
import { HoldfastError, optionsOf } from "@holdfast/environment/internal";
import { checkDelay } from "./options.ts";

/** A handler throws it to fail its job at once, whatever attempts are left. */
export class UnrecoverableError extends HoldfastError<"ERR_HOLDFAST_UNRECOVERABLE", Record<string, never>> {
  static override readonly name: string = "UnrecoverableError";

  constructor(
    message: string = "the job failed and must not be retried",
    options?: { readonly cause?: unknown },
  ) {
    super("ERR_HOLDFAST_UNRECOVERABLE", "usage", message, {}, options);
  }
}

/** How long a job waits. */
export interface DelayOptions {
  /** Milliseconds from the end of the handler. */
  readonly delayMs: number;
}

/** A handler throws it to run its job again after a delay. The attempt does not count. */
export class DelayedError extends HoldfastError<"ERR_HOLDFAST_JOB_DELAYED", { readonly delayMs: number }> {
  static override readonly name: string = "DelayedError";

  constructor(options: DelayOptions) {
    const delayMs = delayOf(options);
    super("ERR_HOLDFAST_JOB_DELAYED", "retry", `the job must wait for ${delayMs} ms`, { delayMs });
  }
}

/** Like `DelayedError`, but no job of the queue starts during the delay, in any process, and the job keeps its place. */
export class RateLimitError extends HoldfastError<"ERR_HOLDFAST_RATE_LIMIT", { readonly delayMs: number }> {
  static override readonly name: string = "RateLimitError";

  constructor(options: DelayOptions) {
    const delayMs = delayOf(options);
    super("ERR_HOLDFAST_RATE_LIMIT", "retry", `the queue must wait for ${delayMs} ms`, { delayMs });
  }
}

function delayOf(options: DelayOptions): number {
  const { delayMs } = optionsOf<DelayOptions>(options, { delayMs: checkDelay });
  checkDelay("delayMs", delayMs);
  return delayMs;
}
