/*
 * The jobs of one worker, from their taking until their outcome is committed.
 *
 * Each handler begins in a callback of its own, and only while the roster is certain to hold. CPU-bound handlers may block for long in
 * total, so after a part of the lease the others wait for the next iteration of the event loop, in which the roster can be renewed.
 */
import { type Cancel, Mutex } from "@holdfast/environment";
import { setImmediate } from "@holdfast/environment/real-time";
import {
  changeJobs,
  dataKey,
  type Ended,
  type Outcome,
  type Progress,
  type Step,
  type StepRequest,
  type TakenJob,
} from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import type { Finished } from "./announcer.ts";
import { type ActiveJob, type ActiveJobHandler, jobOf } from "./job.ts";
import type { JobValues } from "./job-values.ts";
import { lengthOf, outcomeOf, resultTextOf } from "./outcomes.ts";
import { ProgressReports } from "./progress-reports.ts";
import type { WorkedQueue } from "./worked-queue.ts";

/** The dependencies of {@link Attempts}. */
export interface AttemptsParts<Data> {
  readonly queue: WorkedQueue;
  readonly values: JobValues;
  readonly worker: string;
  readonly handler: ActiveJobHandler<Data>;
  /** The timeout for jobs that have no `timeoutMs` of their own. */
  readonly timeoutMs: number | undefined;
  /** The time slice in which handlers may begin within one iteration of the event loop. */
  readonly timeSliceMs: number;
  /** True if no other worker can have taken the taken jobs, or their places in the rate limit. */
  mayBegin(): boolean;
  /** Called when a handler has ended, or cannot begin before the next step. */
  onChange(): void;
  /** Called just before a handler begins. */
  onBegin(): void;
  /** Called when {@link Attempts.progressAtMs} has moved earlier. */
  onProgress(): void;
  /** True if a shutdown may have caused what a handler has thrown. */
  isInterruption(thrown: unknown): boolean;
}

interface Attempt<Data> {
  readonly job: TakenJob;
  text: string | undefined;
  state: "taken" | "begun" | "ended";
  /** Created lazily, because an AbortController costs more than the rest of a short job. */
  aborter: AbortController | undefined;
  /** True once the handler has looked at its signal. */
  hasLooked: boolean;
  cancelTimeout: Cancel | undefined;
  /** The job object that was passed to the handler. */
  given: ActiveJob<Data> | undefined;
  /** Serializes the `updateData` calls of the attempt. Its outcome is recorded after them. */
  updating: Mutex | undefined;
  /** The time at which the handler was scheduled, or resumed after its last progress report. */
  silentSinceMs: number;
}

/**
 * The maximum characters of outcomes and progress in one step, to stay within the server's request limit. A longer
 * result is sent alone.
 */
const REPORT_LENGTH_MAX = 64_000;

/** Runs handlers, and gathers their outcomes. */
export class Attempts<Data> {
  readonly #parts: AttemptsParts<Data>;
  /** The taken jobs without an outcome, by their keys. */
  readonly #running: Map<string, Attempt<Data>> = new Map();
  /** The taken jobs that cannot begin until the roster is renewed. */
  #postponed: Attempt<Data>[] = [];
  #ended: Finished<Data>[] = [];
  readonly #progress: ProgressReports;
  #unbegunCount = 0;
  #placesCount = 0;
  #begunCount = 0;

  constructor(parts: AttemptsParts<Data>) {
    this.#parts = parts;
    this.#progress = new ProgressReports(() => parts.onProgress());
  }

  /**
   * The concurrency slots in use: taken jobs that have not begun, plus handlers that have neither returned nor timed
   * out, even if their job was lost.
   */
  get placesCount(): number {
    return this.#placesCount;
  }

  get runningCount(): number {
    return this.#running.size;
  }

  get endedCount(): number {
    return this.#ended.length;
  }

  get hasJobs(): boolean {
    return this.#running.size + this.#ended.length > 0;
  }

  /** When a step should write progress. */
  get progressAtMs(): number {
    return this.#progress.dueAtMs;
  }

  /** True from the taking of the job with this id until its outcome is committed. */
  has(id: string): boolean {
    return (
      [...this.#running.values()].some(({ job }) => job.id === id) ||
      this.#ended.some(({ taken }) => taken.id === id)
    );
  }

  isRunning(key: string): boolean {
    return this.#running.has(key);
  }

  /** Builds the report for the next step. Progress is included only once, so that step must be retried until it is answered. */
  report(): Pick<StepRequest, "ended" | "running" | "progress" | "unbegunCount"> {
    const [ended, progress]: [Ended[], Progress[]] = [[], []];
    let length = 0;
    const tellProgress = (key: string): void => {
      const text = this.#progress.texts.get(key);
      if (text === undefined) return;
      this.#progress.texts.delete(key);
      progress.push({ key, text });
      length += key.length + text.length;
    };
    for (const { taken, outcome } of this.#ended) {
      length += taken.key.length + lengthOf(outcome);
      if (length > REPORT_LENGTH_MAX && ended.length > 0) break;
      ended.push({ key: taken.key, outcome });
      tellProgress(taken.key);
    }
    if (length <= REPORT_LENGTH_MAX && nodeClock.now() >= this.#progress.dueAtMs) {
      for (const key of this.#progress.texts.keys()) if (length <= REPORT_LENGTH_MAX) tellProgress(key);
      this.#progress.sent();
    }
    return {
      ended,
      running: [...this.#running.keys(), ...this.#ended.slice(ended.length).map(({ taken }) => taken.key)],
      progress: progress.length === 0 ? undefined : progress,
      unbegunCount: this.#unbegunCount || undefined,
    };
  }

  /** Handles the reply to a step: returns the outcomes that it carried, and drops the jobs that the roster no longer holds. */
  confirm(endedCount: number, { lost, cancelled = [] }: Step): readonly Finished<Data>[] {
    const finished = this.#ended.slice(0, endedCount).filter(({ taken }) => !cancelled.includes(taken.key));
    this.#ended = this.#ended.slice(endedCount).filter(({ taken }) => !lost.includes(taken.key));
    for (const key of lost) this.#progress.texts.delete(key);
    this.#progress.confirm();
    for (const key of cancelled) this.#drop(key, "the job was cancelled");
    for (const key of lost) this.#drop(key, "the job was taken from this worker because its lease expired");
    const postponed = this.#postponed;
    this.#postponed = [];
    for (const attempt of postponed) this.#beginSoon(attempt);
    return finished;
  }

  start(jobs: readonly TakenJob[]): void {
    for (const job of jobs) {
      const attempt: Attempt<Data> = {
        job,
        text: job.text,
        state: "taken",
        aborter: undefined,
        hasLooked: false,
        cancelTimeout: undefined,
        given: undefined,
        updating: undefined,
        silentSinceMs: 0,
      };
      this.#running.set(job.key, attempt);
      this.#placesCount += 1;
      this.#unbegunCount += 1;
      if (job.text === undefined) void this.#readData(attempt);
      else this.#beginSoon(attempt);
    }
  }

  /** Gives running jobs back, without waiting for their handlers. */
  giveBack(which: "all" | "unbegun" = "all"): void {
    for (const [key, attempt] of this.#running) {
      if (which === "unbegun" && attempt.state !== "taken") continue;
      this.#ended.push(this.#finished(attempt, { type: "given-back", hasBegun: attempt.state === "begun" }));
      this.#drop(key, "the worker has closed without waiting for the job");
    }
  }

  /** Aborts the signals of the running handlers. The result of one that never looks at its signal still counts. */
  interrupt(reason: unknown): void {
    this.giveBack("unbegun");
    for (const attempt of this.#running.values()) abort(attempt, reason);
  }

  /** Forgets all jobs, because their queue is gone. */
  abandon(): void {
    for (const key of this.#running.keys()) this.#drop(key, "the queue of the job was destroyed");
    this.#ended = [];
    this.#progress.clear();
  }

  #drop(key: string, message: string): void {
    const attempt = this.#running.get(key);
    if (attempt === undefined) return;
    this.#running.delete(key);
    if (attempt.state === "taken") this.#free(attempt);
    else abort(attempt, new DOMException(message, "AbortError"));
  }

  /** Data that cannot be read fails its own job only. */
  async #readData(attempt: Attempt<Data>): Promise<void> {
    try {
      const key = dataKey(attempt.job.id);
      [attempt.text] = await this.#parts.queue.read([key]);
      if (attempt.text === undefined)
        throw new RangeError(`the dataset of the queue lacks the item "${key}"`);
      this.#beginSoon(attempt);
    } catch (error) {
      this.#end(attempt, outcomeOf(error), error);
    }
  }

  #beginSoon(attempt: Attempt<Data>): void {
    const [sinceMs, begunCount] = [nodeClock.now(), this.#begunCount];
    attempt.silentSinceMs = sinceMs;
    setImmediate(() => {
      if (attempt.state !== "taken") return;
      if (this.#begunCount > begunCount && nodeClock.now() - sinceMs > this.#parts.timeSliceMs)
        this.#beginSoon(attempt);
      else if (this.#parts.mayBegin()) void this.#run(attempt);
      else if (this.#postponed.push(attempt) === 1) this.#parts.onChange();
    });
  }

  async #run(attempt: Attempt<Data>): Promise<void> {
    const { handler, values } = this.#parts;
    const { timeoutMs = this.#parts.timeoutMs } = attempt.job;
    attempt.state = "begun";
    this.#begunCount += 1;
    this.#unbegunCount -= 1;
    this.#parts.onBegin();
    if (timeoutMs !== undefined)
      attempt.cancelTimeout = nodeClock.at(nodeClock.now() + timeoutMs, () =>
        this.#timeOut(attempt, timeoutMs),
      );
    let outcome: Outcome;
    let value: unknown;
    try {
      attempt.given = jobOf(
        attempt.job,
        { text: attempt.text, values },
        {
          signal: () => {
            attempt.hasLooked = true;
            return (attempt.aborter ??= new AbortController()).signal;
          },
          report: (progress) => this.#noteProgress(attempt, progress),
          store: (data) => (attempt.updating ??= new Mutex()).run(() => this.#store(attempt, data)),
        },
      );
      value = await handler(attempt.given);
      // A handler may return because of its signal, with its work undone.
      outcome =
        attempt.hasLooked && attempt.aborter?.signal.aborted === true
          ? { type: "given-back", hasBegun: true }
          : { type: "done", result: attempt.job.keepsResult && resultTextOf(value, values) };
    } catch (error) {
      [outcome, value] = [this.#outcomeOf(attempt.job, error), error];
    }
    attempt.cancelTimeout?.();
    if (attempt.updating !== undefined) await attempt.updating.run(() => Promise.resolve());
    this.#end(attempt, outcome, value);
  }

  /**
   * Converts a thrown value to an outcome. A job interrupted by a shutdown is given back, except that a job with a
   * single attempt must not start twice, and so fails with its own error.
   */
  #outcomeOf({ attempt, isLast }: TakenJob, thrown: unknown): Outcome {
    const outcome = outcomeOf(thrown);
    const mayReturn =
      outcome.type === "threw" && outcome.isFinal !== true && (attempt > 1 || isLast !== true);
    return mayReturn && this.#parts.isInterruption(thrown) ? { type: "given-back", hasBegun: true } : outcome;
  }

  async #noteProgress(attempt: Attempt<Data>, text: string): Promise<void> {
    if (!this.#holds(attempt)) return await nodeClock.yield();
    await this.#progress.add({ key: attempt.job.key, text }, nodeClock.now() - attempt.silentSinceMs);
    attempt.silentSinceMs = nodeClock.now();
  }

  async #store(attempt: Attempt<Data>, text: string): Promise<boolean> {
    if (!this.#holds(attempt)) return false;
    const { queue, worker } = this.#parts;
    const update = { update: attempt.job.id, text, holder: { worker, attempt: attempt.job.attempt } };
    return (await changeJobs(queue.askWith(text.length), [update]))[0] === true;
  }

  #holds(attempt: Attempt<Data>): boolean {
    return this.#running.get(attempt.job.key) === attempt;
  }

  #timeOut(attempt: Attempt<Data>, timeoutMs: number): void {
    const error = new DOMException(`the attempt has timed out after ${timeoutMs} ms`, "TimeoutError");
    this.#end(attempt, { type: "threw", reason: { error: error.message, errorName: error.name } }, error);
    abort(attempt, error);
  }

  #end(attempt: Attempt<Data>, outcome: Outcome, value: unknown): void {
    if (attempt.state === "ended") return;
    const { key } = attempt.job;
    this.#free(attempt);
    if (this.#holds(attempt)) {
      this.#running.delete(key);
      this.#ended.push(this.#finished(attempt, outcome, value));
    }
    this.#parts.onChange();
  }

  #free(attempt: Attempt<Data>): void {
    if (attempt.state === "taken") this.#unbegunCount -= 1;
    attempt.state = "ended";
    attempt.cancelTimeout?.();
    this.#placesCount -= 1;
  }

  #finished({ job: taken, given }: Attempt<Data>, outcome: Outcome, value?: unknown): Finished<Data> {
    return { taken, job: given ?? jobOf(taken, { values: this.#parts.values }), outcome, value };
  }
}

function abort<Data>(attempt: Attempt<Data>, reason: unknown): void {
  (attempt.aborter ??= new AbortController()).abort(reason);
}
