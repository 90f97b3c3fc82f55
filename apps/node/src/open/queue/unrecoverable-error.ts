import { HoldfastError } from "@holdfast/environment";

/** A handler throws it to fail its job at once, whatever attempts are left. */
export class UnrecoverableError extends HoldfastError<"ERR_HOLDFAST_UNRECOVERABLE", Record<string, never>> {
  constructor(
    message: string = "no further attempt can mend this job",
    options?: { readonly cause?: unknown },
  ) {
    super("ERR_HOLDFAST_UNRECOVERABLE", "usage", message, {}, options);
  }
}
