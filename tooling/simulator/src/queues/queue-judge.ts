/* Judges what the callers of one queue are told. */
import type { Outcome, StoredEvent, TakenJob } from "@holdfast/job-queue/internal";

interface Known {
  state: "unsure" | "added" | "removed" | "done";
  /** The highest attempt that a worker was given. */
  attempt: number;
  /** True if that attempt has asked to wait, and so may be given again. */
  isDelayed?: boolean;
  /** How that attempt has ended the job. */
  outcome?: string | undefined;
  /** Its data, if that was changed. */
  text?: string;
  /** How many steps had begun when its cancel resolved. Those may still bring the job. */
  cancelledAfter?: number;
}

/** Each id is added once. */
export class QueueJudge {
  readonly #complain: (message: string) => void;
  readonly #jobs: Map<string, Known> = new Map();
  readonly #reports: Set<string> = new Set();
  #lastTick: string | undefined;
  #stepsCount = 0;

  constructor(complain: (message: string) => void) {
    this.#complain = complain;
  }

  /** Adds a job by `add`, which resolves with true if the id was free. */
  async adding(id: string, add: () => Promise<boolean>): Promise<void> {
    const job: Known = { state: "unsure", attempt: 0 };
    this.#jobs.set(id, job);
    if (!(await add())) this.#complain(`the new id ${id} was taken: its job was added twice`);
    // A worker may have it already, and may be ending it.
    if (job.attempt === 0) job.state = "added";
  }

  /** Removes a job by `remove`, which resolves with true if it has. Only the caller who has added a job does so. */
  async removing(id: string, remove: () => Promise<boolean>): Promise<void> {
    const job = this.#jobs.get(id);
    if (job?.state !== "added") return;
    job.state = "unsure";
    const isRemoved = await remove();
    if (this.#jobs.get(id)?.state === "done") {
      if (isRemoved) this.#complain(`the job ${id} was removed and done`);
    } else if (isRemoved) job.state = "removed";
    else if (job.attempt === 0) job.state = "added";
  }

  /** Cancels a job by `cancel`, which resolves with true if it has. Only the caller who has added a job does so. */
  async cancelling(id: string, cancel: () => Promise<boolean>): Promise<void> {
    const job = this.#jobs.get(id);
    if (job === undefined) return;
    const wasDone = job.state === "done";
    if (!wasDone) job.state = "unsure";
    const isCancelled = await cancel();
    if (isCancelled) job.cancelledAfter = this.#stepsCount;
    if (isCancelled && wasDone) this.#complain(`the job ${id} was cancelled after it was done`);
    if (!isCancelled && job.outcome === undefined)
      this.#complain(`a cancel did not find the job ${id}, which has not ended`);
  }

  /** A step begins. Returns its number. */
  stepping(): number {
    return (this.#stepsCount += 1);
  }

  /** A step has reported the end of an attempt, and was not told of a cancel. */
  uncancelled(id: string, step: number): void {
    if (this.#isCancelledBefore(id, step))
      this.#complain(`the worker of the job ${id} was not told of its cancel`);
  }

  /** A job that is not active has got new data. */
  updated(id: string, text: string): void {
    const job = this.#jobs.get(id);
    if (job !== undefined) job.text = text;
  }

  taken({ id, attempt, text, schedule }: TakenJob, step: number): void {
    if (schedule !== undefined) this.#ticked(id);
    const job = this.#jobs.get(id);
    if (job === undefined) return this.#complain(`a worker took the job ${id}, which nobody added`);
    if (job.state === "removed" || job.state === "done")
      this.#complain(`a worker took the job ${id}, which was ${job.state}`);
    if (this.#isCancelledBefore(id, step)) this.#complain(`a worker took the job ${id}, which was cancelled`);
    if (attempt < job.attempt + Number(job.isDelayed !== true))
      this.#complain(`attempt ${attempt} of the job ${id} was given twice`);
    if (job.text !== undefined && text !== job.text)
      this.#complain(`the job ${id} began with its former data`);
    job.attempt = attempt;
    job.isDelayed = false;
    job.outcome = undefined;
  }

  /** The worker that has a job is about to report this progress. */
  reporting(id: string, text: string): void {
    this.#reports.add(`${id} ${text}`);
  }

  /** Ends attempts by `end`. */
  async ending<T>(
    attempts: readonly { readonly id: string; readonly outcome: Outcome }[],
    end: () => Promise<T>,
  ): Promise<T> {
    const jobs: Known[] = [];
    for (const { id, outcome } of attempts) {
      const job = this.#jobs.get(id);
      if (job === undefined) continue;
      job.isDelayed = outcome.type === "delayed";
      if (outcome.type === "done") job.outcome = `completed ${outcome.result}`;
      else if (outcome.type === "threw" && outcome.isFinal === true)
        job.outcome = `failed ${outcome.reason.error}`;
      else continue;
      job.state = "unsure";
      jobs.push(job);
    }
    const result = await end();
    for (const job of jobs) job.state = "done";
    return result;
  }

  /** A follower has learned of an event. */
  told(event: StoredEvent): void {
    const { id } = event;
    if (event.type === "progress" && !this.#reports.has(`${id} ${String(event.progress)}`))
      this.#complain(
        `the job ${id} has the progress ${String(event.progress)}, which is not from its worker`,
      );
    if (event.type !== "completed" && event.type !== "failed") return;
    const job = this.#jobs.get(id);
    const outcome = `${event.type} ${event.type === "failed" ? event.error : event.result}`;
    if (job?.outcome === outcome) job.state = "done";
    else
      this.#complain(
        `a follower was told that ${id} ${outcome}, and its last attempt ${job?.outcome ?? "has not ended"}`,
      );
  }

  /** The jobs that are certainly in the queue. */
  get left(): readonly string[] {
    return [...this.#jobs].flatMap(([id, { state }]) => (state === "added" ? id : []));
  }

  #isCancelledBefore(id: string, step: number): boolean {
    return step > (this.#jobs.get(id)?.cancelledAfter ?? Infinity);
  }

  #ticked(id: string): void {
    const last = this.#lastTick ?? id;
    if (last !== id && this.#jobs.get(last)?.outcome === undefined)
      this.#complain(`the scheduled job ${id} began before the end of ${last}`);
    this.#lastTick = id;
    if (!this.#jobs.has(id)) this.#jobs.set(id, { state: "added", attempt: 0 });
  }
}
