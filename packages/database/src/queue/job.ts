/* A job as its handler and the listeners of its worker see it. */
import type { TakenJob } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import type { JobValues } from "./job-values.ts";
import { progressTextOf } from "./outcomes.ts";

/** One attempt at a job. */
export interface Job<Data = unknown> {
  readonly id: string;
  readonly data: Data;
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /** The name of the schedule that has added the job. */
  readonly schedule?: string;
  /** Aborts when the attempt has timed out, the job is cancelled, or this worker has lost the job. The handler's outcome is then ignored. */
  readonly signal: AbortSignal;
}

/** A job as a worker passes it to its handler. */
export interface ActiveJob<Data = unknown> extends Job<Data> {
  /**
   * Reports progress: a value of up to 8 KiB as JSON. Frequent reports are merged into the last of them. Unless the report is merged, the
   * promise waits until it is written. It never rejects.
   * @throws TypeError or RangeError for a value that cannot be stored.
   */
  updateProgress(this: void, progress: unknown): Promise<void>;
  /** Stores new data for this attempt and the later ones. It rejects if the attempt has ended, or the worker has lost the job. */
  updateData(this: void, data: Data): Promise<void>;
}

/** Processes a job. If it throws or rejects, the attempt has failed. */
export type JobHandler<Data = unknown, Result = unknown> = (job: Job<Data>) => Result | PromiseLike<Result>;

/** A handler that may report progress, and change the data of its job. */
export type ActiveJobHandler<Data = unknown, Result = unknown> = (
  job: ActiveJob<Data>,
) => Result | PromiseLike<Result>;

/** The callbacks through which a job object reaches its attempt. Values are their stored text. */
export interface AttemptCalls {
  signal(): AbortSignal;
  report(progress: string): Promise<void>;
  /** False if the attempt no longer has the job. */
  store(data: string): Promise<boolean>;
}

/** The callbacks for an attempt that has already ended. */
const OVER: AttemptCalls = {
  signal: () => AbortSignal.abort(),
  report: () => nodeClock.yield(),
  store: () => Promise.resolve(false),
};

/**
 * Builds the job object for handlers and listeners. If its data could not be read, it may be passed only to listeners.
 * @throws TypeError if this process cannot decode the data.
 */
export function jobOf<Data>(
  { id, attempt, schedule }: TakenJob,
  { text = "null", values }: { readonly text?: string | undefined; readonly values: JobValues },
  calls: AttemptCalls = OVER,
): ActiveJob<Data> {
  const job = {
    id,
    data: values.decode<Data>(text),
    attempt,
    ...(schedule !== undefined && { schedule }),
    get signal() {
      return calls.signal();
    },
    updateProgress: (progress: unknown) => calls.report(progressTextOf(progress, values)),
    updateData: async (data: Data) => {
      const next = values.encode("data", data);
      if (!(await calls.store(next)))
        throw new DOMException(
          "the data was not stored, because this attempt no longer has the job",
          "AbortError",
        );
      job.data = values.decode<Data>(next);
    },
  };
  // The methods are not enumerable, so that programs can post a job to another thread. Functions cannot be cloned.
  return Object.defineProperties(job, HIDDEN);
}

const HIDDEN = { updateProgress: { enumerable: false }, updateData: { enumerable: false } };
