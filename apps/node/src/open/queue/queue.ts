/* The handle of a job queue. A queue is a dataset below "queues"; records.ts has its items. */
import {
  checkFunction,
  checkLive,
  type SignalOptions,
  strictOptionsOf,
} from "@holdfast/environment/internal";
import { Items } from "../items.ts";
import { type ItemsParts, JOIN, type Joinable, type Joining } from "../transaction-types.ts";
import { openItems } from "../open-dataset.ts";
import { onlySignal } from "../options.ts";
import { CallLine } from "../order/call-line.ts";
import type { Scope } from "../scope.ts";
import { type AddedJob, enqueue, newJob, storeData } from "./adding.ts";
import type { JobHandler } from "./attempts.ts";
import { type FailedJob, listFailed, removeFailed, retryFailed } from "./failed-jobs.ts";
import { retryConflicts } from "./retry-conflicts.ts";
import {
  ADD_OPTIONS,
  type AddJobOptions,
  checkJobId,
  checkQueueName,
  FAILED_OPTIONS,
  type FailedJobsOptions,
  JOB_OPTIONS,
  type JobOptions,
  type JobRules,
  QUEUE_OPTIONS,
  type QueueOptions,
  WORK_OPTIONS,
  type WorkOptions,
} from "./options.ts";
import { Producer } from "./producer.ts";
import { HEAD_KEY, headOf, LATER_KEY, laterOf, TAIL_KEY, tailOf } from "./records.ts";
import { type QueueWorker, Worker } from "./worker.ts";

/** The jobs of a queue by their state, at one moment. */
export interface JobCounts {
  readonly waiting: number;
  /** Added with a delay or before a retry, until a worker takes them. */
  readonly delayed: number;
  readonly active: number;
  readonly failed: number;
  /** Since the queue was made. */
  readonly done: number;
}

/** A queue within a transaction. */
export interface QueueTransaction<Data = unknown> {
  /** Adds a job if the transaction commits. The body need not wait for the result. */
  add(data: Data, options?: JobOptions): Promise<AddedJob>;
}

/** A durable queue of jobs. Each job runs at least once, in one of the workers of any process. */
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

  /** Adds a job, and resolves when it is durable. @throws TypeError for data that JSON cannot hold. */
  add(data: Data, options?: AddJobOptions): Promise<AddedJob> {
    // In a transaction an error is thrown into the body, which may not wait for the result.
    if (options?.transaction !== undefined) return this.#add(data, options);
    return new Promise((resolve) => resolve(this.#add(data, options)));
  }

  /** Starts a worker in this process. It ends with its own `close`, or that of the database. */
  work(handler: JobHandler<Data>, options?: WorkOptions): QueueWorker {
    checkFunction("handler", handler);
    const own = strictOptionsOf<WorkOptions>(options, WORK_OPTIONS);
    const { scope, identity } = this.#parts;
    scope.check();
    // A worker waits for no call of the program: on a full database, these wait for the room that it makes.
    const items = new Items(identity.name, { ...this.#parts, line: new CallLine() });
    return new Worker({ name: this.name, scope, items }, handler, own);
  }

  /** Counts the jobs. Its cost does not depend on their number. */
  async counts(options?: SignalOptions): Promise<JobCounts> {
    const [headText, tail, later] = await retryConflicts(
      this.#items,
      (transaction) => transaction.getMany([HEAD_KEY, TAIL_KEY, LATER_KEY]),
      onlySignal(options),
    );
    const head = headOf(headText);
    return {
      waiting: tailOf(tail) - head.next + head.returned.length,
      delayed: laterOf(later).count,
      active: head.activeCount,
      failed: head.failedCount,
      done: head.doneCount,
    };
  }

  /** The failed jobs, in the order of their ids. */
  async failed(options?: FailedJobsOptions): Promise<FailedJob<Data>[]> {
    return await listFailed(this.#items, strictOptionsOf<FailedJobsOptions>(options, FAILED_OPTIONS));
  }

  /** Lets a failed job wait again, with all its attempts; false if no such job has failed. */
  async retry(id: string, options?: SignalOptions): Promise<boolean> {
    checkJobId("id", id);
    return await retryConflicts(
      this.#items,
      (transaction) => retryFailed(transaction, id),
      onlySignal(options),
    );
  }

  /** Deletes a failed job; false if no such job has failed. */
  async remove(id: string, options?: SignalOptions): Promise<boolean> {
    checkJobId("id", id);
    return await retryConflicts(
      this.#items,
      (transaction) => removeFailed(transaction, id),
      onlySignal(options),
    );
  }

  /** @internal */
  [JOIN](joining: Joining): QueueTransaction<Data> {
    const part = this.#items[JOIN](joining);
    return {
      add: (data, options) => {
        const job = newJob(data, strictOptionsOf<JobOptions>(options, JOB_OPTIONS), this.#defaults);
        return joining.later.add(
          () => storeData(part, job),
          ({ isNew }) => enqueue(part, isNew ? [job] : []),
        );
      },
    };
  }

  #add(data: Data, options: AddJobOptions | undefined): Promise<AddedJob> {
    const { transaction, signal, ...own } = strictOptionsOf<AddJobOptions>(options, ADD_OPTIONS);
    checkLive(signal, "adding the job");
    if (transaction !== undefined) return transaction.in(this).add(data, own);
    return this.#producer.add(newJob(data, own, this.#defaults), signal);
  }
}

// With isolatedDeclarations, only an interface can declare a member that is named by a symbol.
export interface Queue<Data = unknown> extends Joinable<QueueTransaction<Data>> {}

/** Opens a queue, and makes it if it is missing. */
export async function openQueue<Data>(
  scope: Scope,
  name: string,
  options: QueueOptions | undefined,
): Promise<Queue<Data>> {
  checkQueueName("name", name);
  const { signal, ...defaults } = strictOptionsOf<QueueOptions>(options, QUEUE_OPTIONS);
  const parts = await openItems<string>(scope, `queues/${name}`, { encoding: "text", signal });
  return new Queue(name, parts, defaults);
}
