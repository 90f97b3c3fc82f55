/* One process's use of an awaited queue: it adds jobs, changes them, works on them, and learns their outcomes in every way. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  type Database,
  DelayedError,
  type ActiveJob,
  type JobEvent,
  JobFailedError,
  JobUnavailableError,
  type Queue,
  RateLimitError,
  UnrecoverableError,
  type WorkOptions,
} from "holdfast";
import { type AwaitedQueue, CONCURRENCY, KEEP_RULES, RATE_LIMIT, RESULT_LENGTH } from "./awaited-queues.ts";
import type { OutcomeNote } from "./outcome-judge.ts";

/** A parked job gets another task before it is promoted. */
type Task = "returns" | "fails" | "throws" | "delays" | "holds" | "parked";

const TASKS: readonly Task[] = [
  "returns",
  "returns",
  "fails",
  "fails",
  "throws",
  "delays",
  "holds",
  "parked",
];

/** A parked job whose caller was killed runs after this time. */
const PARKED_MS = 10_000;

const WORK_MS_MAX = 150;
const DELAY_MS = 20;
const SAMPLE_EVERY_MS = 5000;
const ID_IN_KEY = /job-\d+-\w+-\d+/;

const { pid } = process;

/** What a load works with. */
export interface AwaitedParts {
  readonly db: Database;
  readonly name: AwaitedQueue;
  readonly note: (note: OutcomeNote) => void;
}

/** The load on one queue. */
export class AwaitedLoad {
  readonly #parts: AwaitedParts;
  readonly #queue: Queue<Task, string>;
  #namesCount = 0;
  #sampleAtMs = 0;

  private constructor(parts: AwaitedParts, queue: Queue<Task, string>) {
    this.#parts = parts;
    this.#queue = queue;
  }

  /** Opens the queue, and sets its limit. */
  static async open(parts: AwaitedParts): Promise<AwaitedLoad> {
    const { db, name } = parts;
    const rule = KEEP_RULES[name];
    const queue = await db.queue<Task, string>(name, {
      attempts: 100,
      backoffMs: 10,
      keepCompleted: rule,
      keepFailed: rule,
    });
    await (name === "narrow"
      ? queue.setGlobalConcurrency(CONCURRENCY)
      : queue.setGlobalRateLimit(RATE_LIMIT));
    return new AwaitedLoad(parts, queue);
  }

  /** Works, and follows the whole queue, until the process ends. */
  async work(options: WorkOptions): Promise<void> {
    const { note } = this.#parts;
    const worker = this.#queue.work((job) => this.#handle(job), options);
    worker.on("completed", ({ id }, result) => note({ type: "told", id, outcome: completed(result) }));
    worker.on("failed", ({ id }, { message }) => note({ type: "told", id, outcome: `failed ${message}` }));
    for await (const event of this.#queue.events()) {
      const outcome = this.#see(event);
      if (outcome !== undefined) note({ type: "told", id: event.id, outcome });
    }
  }

  /** Adds a job and waits for it, also once more after its end. It also waits for an active job of any process. */
  async call(): Promise<void> {
    const [queue, id] = [this.#queue, `job-${this.#newName()}`];
    const task = TASKS[Math.floor(TASKS.length * Math.random())] ?? "returns";
    await Promise.all([
      queue.add(task, { id, delayMs: task === "parked" ? PARKED_MS : 0 }),
      this.#wait(id),
      task === "parked" && queue.updateData(id, "returns"),
      task === "parked" && queue.promote(id),
    ]);
    const { jobs } = await queue.list("active", { limit: 1 });
    await Promise.all([{ id }, ...jobs].map((job) => this.#wait(job.id)));
    if (Date.now() >= this.#sampleAtMs) await this.#sample();
  }

  async #wait(id: string): Promise<void> {
    const [{ note }, waiter] = [this.#parts, this.#newName()];
    note({ type: "waiting", waiter, id, pid });
    const told = Math.random() < 0.3 ? this.#follow(id) : this.#queue.waitUntilFinished(id).then(completed);
    note({ type: "told", waiter, id, outcome: await told.catch(outcomeOfError) });
  }

  async #follow(id: string): Promise<string> {
    const outcomes: string[] = [];
    for await (const event of this.#queue.events({ id })) outcomes.push(this.#see(event) ?? "");
    // With none or two, this is no handler's outcome.
    return outcomes.join("");
  }

  /** Gives the outcome, if the event is one. */
  #see(event: JobEvent<string>): string | undefined {
    if (event.type === "progress")
      this.#parts.note({ type: "progress", id: event.id, run: String(event.progress) });
    if (event.type === "failed") return `failed ${event.error}`;
    return event.type === "completed" ? completed(event.result) : undefined;
  }

  async #handle(job: ActiveJob<Task>): Promise<string> {
    const [{ note, name }, { id, data, attempt }, run] = [this.#parts, job, this.#newName()];
    note({ type: "run", queue: name, id, run, pid, atMs: Date.now() });
    let outcome: string | undefined;
    try {
      await job.updateProgress(run);
      await sleep(WORK_MS_MAX * Math.random());
      if (data === "throws" && attempt === 1) throw new Error("not yet");
      if (data === "delays" || data === "holds") {
        await job.updateData("returns");
        throw new (data === "delays" ? DelayedError : RateLimitError)({ delayMs: DELAY_MS });
      }
      outcome = data === "fails" ? `failed ${run}` : completed(run);
      if (data === "fails") throw new UnrecoverableError(run);
      return run.padEnd(RESULT_LENGTH);
    } finally {
      note({ type: "ran", run, outcome });
    }
  }

  /** Looks at the stored items, because the queue's own counts would miss one that it has forgotten. */
  async #sample(): Promise<void> {
    const [{ db, name, note }, atMs, ids] = [this.#parts, Date.now(), new Set<string>()];
    this.#sampleAtMs = atMs + SAMPLE_EVERY_MS;
    let sizeBytes = 0;
    for await (const { key, value } of (await db.dataset(`queues/${name}`, { encoding: "text" })).scan()) {
      sizeBytes += key.length + value.length;
      for (const id of ID_IN_KEY.exec(key) ?? []) ids.add(id);
    }
    note({ type: "stored", queue: name, ids: [...ids], sizeBytes, atMs });
  }

  #newName(): string {
    return `${pid}-${this.#parts.name}-${(this.#namesCount += 1)}`;
  }
}

function completed(result: string | undefined): string {
  return `completed ${result?.trimEnd()}`;
}

function outcomeOfError(error: unknown): string {
  if (error instanceof JobFailedError) return `failed ${error.facts.error}`;
  if (error instanceof JobUnavailableError) return error.facts.reason;
  throw error;
}
