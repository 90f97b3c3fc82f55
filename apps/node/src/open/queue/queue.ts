/* The handle of a job queue. A queue is a dataset below "queues"; the package job-queue has its records and their changes. */
import {
  cancellable,
  checkFunction,
  checkLive,
  type SignalOptions,
  strictOptionsOf,
} from "@holdfast/environment/internal";
import { type Durability, type TextReads, textReadsOf } from "@holdfast/item-store/internal";
import {
  type Ask,
  countsOf,
  cursorOf,
  dataKey,
  failedKey,
  findJob,
  HEAD_KEY,
  headOf,
  INDEX_KEY,
  indexQueue,
  isWholeIndex,
  type JobCounts,
  type JobInfo,
  type JobPage,
  type JobState,
  LATER_KEY,
  listJobs,
  listSchedules,
  QUEUES_DATASET,
  scheduleKey,
  TAIL_KEY,
  type NewJob,
} from "@holdfast/job-queue/internal";
import { Items } from "../items.ts";
import { jsonTextOf } from "../json-text.ts";
import { openItems } from "../open-dataset.ts";
import { onlySignal } from "../options.ts";
import type { Scope } from "../scope.ts";
import { type ItemsParts, JOIN, type Joinable, type Joining } from "../transaction-types.ts";
import type { JobHandler } from "./attempts.ts";
import { type AddedJob, newJob, rulesOf } from "./new-job.ts";
import {
  ADD_OPTIONS,
  type AddJobOptions,
  checkJobId,
  checkJobState,
  checkQueueName,
  FAILED_OPTIONS,
  type FailedJobsOptions,
  JOB_OPTIONS,
  type JobOptions,
  type JobRules,
  LIST_OPTIONS,
  type ListJobsOptions,
  QUEUE_OPTIONS,
  type QueueOptions,
  SCHEDULE_OPTIONS,
  type ScheduleOptions,
  WORK_OPTIONS,
  type WorkOptions,
} from "./options.ts";
import { Producer } from "./producer.ts";
import { askOf } from "./requests.ts";
import { timingOf } from "./timing.ts";
import { changeWithin } from "./within-transaction.ts";
import { type QueueWorker, Worker } from "./worker.ts";

/** A queue within a transaction. */
export interface QueueTransaction<Data = unknown> {
  /** Adds a job if the transaction commits. The transaction's function need not await the result. */
  add(data: Data, options?: JobOptions): Promise<AddedJob>;
  /** Deletes a job that waits, is delayed or has failed, if the transaction commits; false if there is no such job, or it is running. */
  remove(id: string): Promise<boolean>;
}

/** A job that has failed and is not retried automatically. */
export interface FailedJob<Data = unknown> {
  readonly id: string;
  readonly data: Data;
  /** The number of times that the job was started. */
  readonly attempts: number;
  /** The message of its last error, or how its process ended. */
  readonly error: string;
  /** The stack of that error. */
  readonly stack?: string;
  /** Milliseconds since 1970. */
  readonly failedAtMs: number;
}

/** A schedule of a queue. It has either `cron` and `timeZone`, or `everyMs`. */
export interface ScheduleInfo<Data = unknown> {
  readonly name: string;
  readonly cron?: string;
  readonly timeZone?: string;
  readonly everyMs?: number;
  readonly data: Data;
  /** The time of the next tick for which no job was added yet, in milliseconds since 1970. */
  readonly nextAtMs: number;
}

const DEFAULT_PAGE_JOBS = 100;

/** A durable queue of jobs. Each job runs in one of the workers of any process. */
export class Queue<Data = unknown> {
  readonly name: string;
  readonly #parts: ItemsParts<string>;
  readonly #items: Items<string>;
  readonly #defaults: JobRules;
  readonly #producer: Producer;

  /** @internal */
  constructor(name: string, parts: ItemsParts<string>, defaults: JobRules) {
    this.name = name;
    this.#parts = parts;
    this.#items = new Items(parts.identity.name, parts);
    this.#defaults = defaults;
    this.#producer = new Producer(parts);
  }

  /** Adds a job, and resolves when it is durable, unless the handle is relaxed. @throws TypeError for data that JSON cannot hold. */
  add(data: Data, options?: AddJobOptions): Promise<AddedJob> {
    // In a transaction an error is thrown into the body, which may not wait for the result.
    if (options?.transaction !== undefined) return this.#add(data, options);
    return new Promise((resolve) => resolve(this.#add(data, options)));
  }

  /** Starts a worker in this process. The worker runs until it or the database is closed. */
  work(handler: JobHandler<Data>, options?: WorkOptions): QueueWorker {
    checkFunction("handler", handler);
    const own = strictOptionsOf<WorkOptions>(options, WORK_OPTIONS);
    this.#parts.scope.check();
    return new Worker(this.#parts, handler, own);
  }

  /** Counts the jobs. Its cost does not depend on their number. */
  async counts(options?: SignalOptions): Promise<JobCounts> {
    const signal = onlySignal(options);
    const keys = [HEAD_KEY, TAIL_KEY, LATER_KEY];
    return countsOf(await this.#items.transaction((transaction) => transaction.getMany(keys), { signal }));
  }

  /** The job with this id; undefined if there is none, or it is done. */
  async get(id: string, options?: SignalOptions): Promise<JobInfo<Data> | undefined> {
    checkJobId("id", id);
    const signal = onlySignal(options);
    const items = this.#reads(signal);
    const [data, failure, index] = await items.getMany([dataKey(id), failedKey(id), INDEX_KEY]);
    if (data === undefined) return undefined;
    if (failure === undefined && !isWholeIndex(index)) await this.#write([INDEX_KEY], indexQueue, signal);
    return await findJob(items, id);
  }

  /** A page of the jobs in one state. Waiting jobs are listed in the order in which they would start, and failed jobs by id. */
  async list(state: JobState, options?: ListJobsOptions): Promise<JobPage<Data>> {
    checkJobState("state", state);
    const {
      cursor,
      limit = DEFAULT_PAGE_JOBS,
      signal,
    } = strictOptionsOf<ListJobsOptions>(options, LIST_OPTIONS);
    return await listJobs(this.#reads(signal), { state, cursor, limit });
  }

  /** The failed jobs, in the order of their ids. */
  async failed(options?: FailedJobsOptions): Promise<FailedJob<Data>[]> {
    const { after, limit = Infinity, signal } = strictOptionsOf<FailedJobsOptions>(options, FAILED_OPTIONS);
    const cursor = after === undefined ? undefined : cursorOf("failed", 0, `${failedKey(after)}\0`);
    const { jobs } = await listJobs<Data>(this.#reads(signal), { state: "failed", cursor, limit });
    return jobs.map(({ id, data, attempts, failedAtMs = 0, error = "", stack }) => ({
      id,
      data,
      attempts,
      failedAtMs,
      error,
      ...(stack !== undefined && { stack }),
    }));
  }

  /** Queues a failed job again and resets its attempts. Returns false if there is no failed job with this id. */
  async retry(id: string, options?: SignalOptions): Promise<boolean> {
    checkJobId("id", id);
    return await this.#producer.change("retry", id, onlySignal(options));
  }

  /** Deletes a job that waits, is delayed or has failed; false if there is no such job, or it is running. */
  async remove(id: string, options?: SignalOptions): Promise<boolean> {
    checkJobId("id", id);
    return await this.#producer.change("remove", id, onlySignal(options));
  }

  /** Stops the workers of all processes from taking jobs, even after a restart. Running jobs continue, and jobs can still be added. */
  async pause(options?: SignalOptions): Promise<void> {
    await this.#write([HEAD_KEY], (ask) => ask("pause", true), onlySignal(options));
  }

  /** Resumes a paused queue. */
  async resume(options?: SignalOptions): Promise<void> {
    await this.#write([HEAD_KEY], (ask) => ask("pause", false), onlySignal(options));
  }

  /** True between `pause` and `resume`. */
  async isPaused(options?: SignalOptions): Promise<boolean> {
    return headOf(await this.#items.get(HEAD_KEY, options)).isPaused === true;
  }

  /** Adds one job at each tick, while any process has a worker. Every process may make the same call; a call with other options changes the schedule. */
  async schedule(name: string, options: ScheduleOptions<Data>): Promise<void> {
    checkQueueName("name", name);
    const own = strictOptionsOf<ScheduleOptions>(options, SCHEDULE_OPTIONS);
    const rules = rulesOf(own, this.#defaults);
    const schedule = {
      name,
      ...timingOf(own, this.#items.wallMs()),
      rules,
      text: jsonTextOf(own.data ?? null, "data"),
    };
    await this.#write([scheduleKey(name)], (ask) => ask("schedule", schedule), own.signal);
  }

  /** Removes a schedule, and keeps the jobs that it has added. Returns false if there is no schedule with this name. */
  async unschedule(name: string, options?: SignalOptions): Promise<boolean> {
    checkQueueName("name", name);
    return (await this.#write([scheduleKey(name)], (ask) => ask("unschedule", name), onlySignal(options)))
      .reply;
  }

  /** The schedules, in the order of their names. */
  async schedules(options?: SignalOptions): Promise<ScheduleInfo<Data>[]> {
    const schedules = await listSchedules(this.#reads(onlySignal(options)));
    return schedules.map(({ name, timing, text, nextAtMs }) => ({
      name,
      ...timing,
      data: JSON.parse(text),
      nextAtMs,
    }));
  }

  /** @internal */
  [JOIN](joining: Joining): QueueTransaction<Data> {
    const within = { transaction: this.#items[JOIN](joining), later: joining.later, queue: this.#parts };
    return {
      add: (data, options) => {
        const job = this.#newJob(data, strictOptionsOf<JobOptions>(options, JOB_OPTIONS));
        const added = changeWithin(within, { add: job }).then((isNew) => ({ id: job.id, isNew }));
        // The body need not wait for it: the transaction fails with the same error.
        void Promise.allSettled([added]);
        return added;
      },
      remove: (id) => {
        checkJobId("id", id);
        return changeWithin(within, { remove: id });
      },
    };
  }

  #add(data: Data, options: AddJobOptions | undefined): Promise<AddedJob> {
    const { transaction, signal, ...own } = strictOptionsOf<AddJobOptions>(options, ADD_OPTIONS);
    checkLive(signal, "adding the job");
    if (transaction !== undefined) return transaction.in(this).add(data, own);
    const job = this.#newJob(data, own);
    return this.#producer.add(job, signal).then((isNew) => ({ id: job.id, isNew }));
  }

  #newJob(data: Data, options: JobOptions): NewJob {
    return newJob(data, options, { defaults: this.#defaults, nowMs: this.#items.wallMs() });
  }

  #reads(signal: AbortSignal | undefined): TextReads {
    const items = this.#items;
    return textReadsOf({
      getMany: (keys) => items.getMany(keys, { signal }),
      scan: (range) => items.scan({ ...range, signal }),
    });
  }

  /** A request that was cancelled keeps its place until it has ended. */
  #write<R>(
    keys: readonly string[],
    send: (ask: Ask) => Promise<R>,
    signal: AbortSignal | undefined,
  ): Promise<R> {
    const { scope, line } = this.#parts;
    checkLive(signal, "the call on the queue");
    const written = scope.call(() => line.alone(keys, () => send(askOf(this.#parts)), { signal }));
    return cancellable(written, signal, "the call on the queue");
  }
}

// With isolatedDeclarations, only an interface can declare a member that is named by a symbol.
export interface Queue<Data = unknown> extends Joinable<QueueTransaction<Data>> {}

/** Opens a queue, and makes it if it is missing. */
export async function openQueue<Data>(
  scope: Scope,
  name: string,
  options: QueueOptions | undefined,
  inherited: Durability,
): Promise<Queue<Data>> {
  checkQueueName("name", name);
  scope.checkWritable();
  const {
    signal,
    durability = inherited,
    ...defaults
  } = strictOptionsOf<QueueOptions>(options, QUEUE_OPTIONS);
  const parts = await openItems<string>(scope, `${QUEUES_DATASET}/${name}`, {
    encoding: "text",
    durability,
    signal,
  });
  // Its records are not values of the program.
  return new Queue(name, { ...parts, onDecodedUse: undefined }, defaults);
}
