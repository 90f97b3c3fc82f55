import { HoldfastError } from "@holdfast/environment";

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
