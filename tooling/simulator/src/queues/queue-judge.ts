/* Judges what the callers of one queue are told. */

interface Known {
  state: "unsure" | "added" | "removed" | "done";
  /** The highest attempt that a worker was given. */
  attempt: number;
}

/** Each id is added once. */
export class QueueJudge {
  readonly #complain: (message: string) => void;
  readonly #jobs: Map<string, Known> = new Map();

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

  taken(id: string, attempt: number): void {
    const job = this.#jobs.get(id);
    if (job === undefined) return this.#complain(`a worker took the job ${id}, which nobody added`);
    if (job.state === "removed" || job.state === "done")
      this.#complain(`a worker took the job ${id}, which was ${job.state}`);
    if (attempt <= job.attempt) this.#complain(`attempt ${attempt} of the job ${id} was given twice`);
    job.attempt = attempt;
  }

  /** Ends jobs by `end`. */
  async ending<T>(ids: readonly string[], end: () => Promise<T>): Promise<T> {
    const jobs = ids.flatMap((id) => this.#jobs.get(id) ?? []);
    for (const job of jobs) job.state = "unsure";
    const result = await end();
    for (const job of jobs) job.state = "done";
    return result;
  }

  /** The jobs that are certainly in the queue. */
  get left(): readonly string[] {
    return [...this.#jobs].flatMap(([id, { state }]) => (state === "added" ? id : []));
  }
}
