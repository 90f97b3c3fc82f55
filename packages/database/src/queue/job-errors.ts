/* The errors of a wait for a job's result. */
import { HoldfastError } from "@holdfast/environment";

/** Names a job. */
export type JobName = { readonly queue: string; readonly id: string };

const REASONS = {
  unknown:
    "is unknown: it was never added, its transaction has not committed, it was removed, or it has ended and is not kept (see the option keepCompleted)",
  removed: "was removed",
  cancelled: "was cancelled",
  "not-kept": "has no stored result: it lacks the option keepCompleted, or the database had no space for it",
} as const;

/** A job has failed, and is not tried again. The cause has the name, the code, the message and the stack of its handler's error. */
export class JobFailedError extends HoldfastError<
  "ERR_HOLDFAST_JOB_FAILED",
  JobName & { readonly error: string }
> {
  static override readonly name: string = "JobFailedError";

  constructor(job: JobName, cause: Error) {
    super(
      "ERR_HOLDFAST_JOB_FAILED",
      "usage",
      `${nameOf(job)} has failed: ${cause.message}`,
      { ...job, error: cause.message },
      { cause },
    );
  }
}

/** The outcome of a job is not available. */
export class JobUnavailableError extends HoldfastError<
  "ERR_HOLDFAST_JOB_UNAVAILABLE",
  JobName & { readonly reason: keyof typeof REASONS }
> {
  static override readonly name: string = "JobUnavailableError";

  constructor(job: JobName, reason: keyof typeof REASONS, options?: { readonly cause?: unknown }) {
    super(
      "ERR_HOLDFAST_JOB_UNAVAILABLE",
      "usage",
      `${nameOf(job)} ${REASONS[reason]}`,
      { ...job, reason },
      options,
    );
  }
}

function nameOf({ queue, id }: JobName): string {
  return `the job ${JSON.stringify(id)} of the queue "${queue}"`;
}
