/*
 * The handle of a job queue. A queue is a dataset below "queues"; the package job-queue has its records and their
 * changes.
 *
 * Each call enters its thread's call order once for all its reads and writes. A call on one job is ordered by the key of
 * the job's data, a change also by the key of a state record, and a call on the whole queue by all keys.
 */
import {
  cancellable,
  checkFunction,
  checkLive,
  optionsOf,
  settling,
  signalOf,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { type Durability, hasEndedAtSignal, type TextReads } from "@holdfast/item-store/internal";
import { textReadsOf } from "@holdfast/datasets/internal";
import {
  type Ask,
  cleanQueue,
  countsOf,
  cursorOf,
  dataKey,
  decodedJob,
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
  type LimitChange,
  limitsOf,
  listJobs,
  listSchedules,
  type PageRequest,
  type QueueLimits,
  QUEUES_DATASET,
  type RateLimit,
  SCHEDULE_PREFIX,
  type ScheduleInfo,
  scheduleInfoOf,
  scheduleKey,
  TAIL_KEY,
  type NewJob,
} from "@holdfast/job-queue/internal";
import { CallChecks, outsideBodies, outsideMigration } from "@holdfast/mistakes";
import { inBackground } from "../calls/background.ts";
import { optionalToAwait, streamOfCall } from "../calls/call-errors.ts";
import { CallReporter } from "../calls/call-reporter.ts";
import { Items } from "../items/items.ts";
import { openOwnItems } from "../items/open-dataset.ts";
import type { CallKeys } from "../order/call-line.ts";
import type { Scope } from "../handle/scope.ts";
import { type ItemsParts, JOIN, type Joinable, type Joining } from "../transactions/transaction-types.ts";
import { endedStream, type JobEvents, streamOf } from "./event-streams.ts";
import { Feed } from "./feed.ts";
import { Follower } from "./follower.ts";
import type { ActiveJobHandler } from "./job.ts";
import {
  type AddedJob,
  addOptionsOf,
  defaultsOf,
  namedRulesOf,
  newJob,
  NO_NAME,
  rulesOf,
} from "./new-job.ts";
import {
  ADD_OPTIONS,
  type AddJobOptions,
  checkEndState,
  checkJobId,
  checkJobsLimit,
  checkJobState,
  checkQueueName,
  checkScheduleName,
  CLEAN_OPTIONS,
  type CleanJobsOptions,
  EVENTS_OPTIONS,
  FAILED_OPTIONS,
  type FailedJobsOptions,
  JOB_OPTIONS,
  type JobEventsOptions,
  type JobOptions,
  type JobRules,
  LIST_OPTIONS,
  type ListJobsOptions,
  QUEUE_OPTIONS,
  type QueueOptions,
  rateLimitOf,
  SCHEDULE_OPTIONS,
  type ScheduleOptions,
  WORK_OPTIONS,
  type WorkOptions,
} from "./options.ts";
import { Producer } from "./producer.ts";
import { QueueFollower } from "./queue-follower.ts";
import { RecentIds } from "./job-ids.ts";
import { keysOfJob } from "./job-keys.ts";
import { type JobValues, JSON_VALUES, structuredValues } from "./job-values.ts";
import { askOf } from "./requests.ts";
import { itemsWithinCall } from "./within-call.ts";
import { timingOf } from "./timing.ts";
import { tracedHandler } from "./traced-handler.ts";
import { changeWithin } from "./within-transaction.ts";
import { type QueueWorker, Worker } from "./worker.ts";

/** A queue within a transaction. */
export interface QueueTransaction<Data = unknown> {
  /** Adds a job if the transaction commits. The transaction's function need not await the result. */
  add(data: Data, options?: JobOptions): Promise<AddedJob>;
  /** Deletes a job that waits, is delayed or has ended, if the transaction commits; false if there is no such job, or it is running. */
  remove(id: string): Promise<boolean>;
  /** Cancels a job, also a running one, if the transaction commits; false if there is no such job, or it has completed. */
  cancel(id: string): Promise<boolean>;
}

/** A job that has failed and is not retried automatically. */
export interface FailedJob<Data = unknown> {
  readonly id: string;
  readonly data: Data;
  /** The number of times that the job was started. */
  readonly attempts: number;
  /** The message of its last error, or how its process ended. */
  readonly error: string;
  /** The `name` of the job's last error, unless it is "Error". */
  readonly errorName?: string;
  /** The `code` of the job's last error. */
  readonly errorCode?: string | number;
  /** The stack of the job's last error. */
  readonly stack?: string;
  /** The messages of the errors that caused the job's last error. */
  readonly causes?: readonly string[];
  /** When the job failed, in milliseconds since 1970. */
  readonly failedAtMs: number;
}

const DEFAULT_PAGE_JOBS = 100;

const STATE_KEYS = [HEAD_KEY, TAIL_KEY, LATER_KEY];

const ALL_KEYS: CallKeys = {};

/** A durable queue of jobs. Each job runs in one of the workers of any process. */
export class Queue<Data = unknown, Result = unknown> {
  readonly name: string;
  readonly #parts: ItemsParts<string>;
  readonly #items: Items<string>;
  readonly #checks: CallChecks;
  readonly #reporter: CallReporter;
  readonly #defaults: JobRules;
  readonly #values: JobValues;
  readonly #producer: Producer;
  readonly #feed: Feed;
  readonly #recentIds: RecentIds = new RecentIds();
  #itemsWithinCall: Items<string> | undefined;

  /** @internal */
  constructor(
    name: string,
    parts: ItemsParts<string>,
    {
      defaults,
      values,
      checks,
    }: { readonly defaults: JobRules; readonly values: JobValues; readonly checks: CallChecks },
  ) {
    this.#checks = checks;
    this.#reporter = new CallReporter(parts.scope.shared, { queue: name });
    this.name = name;
    this.#parts = parts;
    this.#items = new Items(parts.identity.name, parts);
    this.#defaults = defaults;
    this.#values = values;
    this.#producer = new Producer(parts);
    this.#feed = new Feed(parts);
  }

  /** Adds a job, and resolves when it is durable, unless the handle is relaxed. @throws TypeError for data that an item could not hold. */
  add(data: Data, options?: AddJobOptions): Promise<AddedJob> {
    const hasName = arguments.length > 2;
    const add = (): Promise<AddedJob> =>
      hasName ? Promise.reject(new TypeError(NO_NAME)) : this.#add(data, options);
    if (options?.transaction === undefined) return this.#change("add", add);
    // A transaction's body may not await the result. So errors are thrown synchronously, and pending calls cause no refusal.
    return this.#reporter.run("add", "transaction", add, true);
  }

  /** Starts a worker in this process. The worker runs until it or the database is closed. It stores the rules that this handle names, except for `priority`, with the queue. */
  work(handler: ActiveJobHandler<Data, Result>, options?: WorkOptions): QueueWorker<Data, Result> {
    checkFunction("handler", handler);
    const own = optionsOf<WorkOptions>(options, WORK_OPTIONS);
    this.#parts.scope.check();
    const { shared } = this.#parts.scope;
    const rules = namedRulesOf(this.#defaults);
    const apart: typeof handler = (...given) => outsideBodies(() => handler(...given));
    return inBackground(
      shared,
      () =>
        new Worker<Data, Result>(this.#parts, tracedHandler(shared, this.name, apart), {
          ...own,
          rules,
          values: this.#values,
        }),
    );
  }

  /**
   * Resolves with the result of a job, also if it has ended already. The job needs the option `keepCompleted`.
   * @throws `JobFailedError` if its last attempt fails, and `JobUnavailableError` if it is unknown, is removed, is cancelled or is not kept.
   */
  waitUntilFinished(id: string, options?: SignalOptions): Promise<Result> {
    return this.#call("waitUntilFinished", async () => {
      checkJobId("id", id);
      return await this.#follow(id, signalOf(options)).result<Result>(this.#values.decode);
    });
  }

  /** Reports what happens to the jobs of this queue in all processes, from this call on. */
  events(options?: JobEventsOptions): JobEvents<Result> {
    const own = optionsOf<JobEventsOptions>(options, EVENTS_OPTIONS);
    if (hasEndedAtSignal(own)) return endedStream();
    const { id, signal } = own;
    const follower =
      id === undefined ? new QueueFollower(this.#parts, this.#feed, signal) : this.#follow(id, signal);
    return streamOfCall(
      "events",
      streamOf<Result>(this.#parts, follower, { ...own, decode: this.#values.decode }),
    );
  }

  /** Counts the jobs. Its cost does not depend on their number. */
  counts(options?: SignalOptions): Promise<JobCounts> {
    return this.#call("counts", async () => {
      const signal = signalOf(options);
      const read = (): Promise<readonly (string | undefined)[]> =>
        outsideMigration(() =>
          this.#inner.transaction((transaction) => transaction.getMany(STATE_KEYS), { signal }),
        );
      return countsOf(await this.#read(ALL_KEYS, read, signal));
    });
  }

  /** The job with this id; undefined if there is none, or it has ended and is not kept. */
  get(id: string, options?: SignalOptions): Promise<JobInfo<Data, Result> | undefined> {
    return this.#call("get", async () => {
      checkJobId("id", id);
      const signal = signalOf(options);
      const find = async (items: TextReads): Promise<JobInfo<Data, Result> | undefined> => {
        const [data, failure, index] = await items.getMany([dataKey(id), failedKey(id), INDEX_KEY]);
        if (data === undefined) return undefined;
        if (failure === undefined && !isWholeIndex(index)) await indexQueue(askOf(this.#parts), signal);
        const job = await findJob(items, id, this.#items.wallMs());
        return job && decodedJob(job, this.#values.decode);
      };
      return await this.#read(keysOfJob(id), find, signal);
    });
  }

  /** A page of the jobs in one state. Waiting jobs are listed in the order in which they would start, and failed and completed jobs by id. */
  list(state: JobState, options?: ListJobsOptions): Promise<JobPage<Data, Result>> {
    return this.#call("list", async () => {
      checkJobState("state", state);
      const { cursor, limit = DEFAULT_PAGE_JOBS, signal } = optionsOf<ListJobsOptions>(options, LIST_OPTIONS);
      return await this.#list({ state, cursor, limit }, signal);
    });
  }

  /** The failed jobs, in the order of their ids. */
  failed(options?: FailedJobsOptions): Promise<FailedJob<Data>[]> {
    return this.#call("failed", async () => {
      const { after, limit = Infinity, signal } = optionsOf<FailedJobsOptions>(options, FAILED_OPTIONS);
      const cursor = after === undefined ? undefined : cursorOf("failed", 0, `${failedKey(after)}\0`);
      const { jobs } = await this.#list({ state: "failed", cursor, limit }, signal);
      return jobs.map(
        ({ id, data, attempts, failedAtMs = 0, error = "", errorName, errorCode, stack, causes }) => ({
          id,
          data,
          attempts,
          failedAtMs,
          error,
          ...(errorName !== undefined && { errorName }),
          ...(errorCode !== undefined && { errorCode }),
          ...(stack !== undefined && { stack }),
          ...(causes !== undefined && { causes }),
        }),
      );
    });
  }

  /** Queues a failed job again and resets its attempts. Returns false if there is no failed job with this id. */
  retry(id: string, options?: SignalOptions): Promise<boolean> {
    return this.#change("retry", async () => {
      checkJobId("id", id);
      return await this.#producer.change({ retry: id }, signalOf(options));
    });
  }

  /** Deletes a job that waits, is delayed or has ended; false if there is no such job, or it is running. */
  remove(id: string, options?: SignalOptions): Promise<boolean> {
    return this.#change("remove", async () => {
      checkJobId("id", id);
      return await this.#producer.change({ remove: id }, signalOf(options));
    });
  }

  /**
   * Deletes a job that waits, is delayed, runs or has failed, so that it does not start again. The signal of a running job aborts, in
   * whichever process it runs. Returns false if there is no such job, or it has completed.
   */
  cancel(id: string, options?: SignalOptions): Promise<boolean> {
    return this.#change("cancel", async () => {
      checkJobId("id", id);
      return await this.#producer.change({ cancel: id }, signalOf(options));
    });
  }

  /** Deletes the completed or the failed jobs in several commits, and resolves with their number. It also works on a full database. */
  clean(state: "completed" | "failed", options?: CleanJobsOptions): Promise<number> {
    return this.#change("clean", async () => {
      checkEndState("state", state);
      const { olderThanMs = 0, signal } = optionsOf<CleanJobsOptions>(options, CLEAN_OPTIONS);
      return await this.#write(ALL_KEYS, (ask) => cleanQueue(ask, { state, olderThanMs }, signal), signal);
    });
  }

  /** Gives new data to a job that waits, is delayed or has failed, and changes nothing else. Returns false for any other job. */
  updateData(id: string, data: Data, options?: SignalOptions): Promise<boolean> {
    return this.#change("updateData", async () => {
      checkJobId("id", id);
      return await this.#producer.change(
        { update: id, text: this.#values.encode("data", data) },
        signalOf(options),
      );
    });
  }

  /** Makes a delayed job due now. Returns false if there is no delayed job with this id. */
  promote(id: string, options?: SignalOptions): Promise<boolean> {
    return this.#change("promote", async () => {
      checkJobId("id", id);
      return await this.#producer.change({ promote: id }, signalOf(options));
    });
  }

  /** Limits the number of active jobs across all processes, even after a restart. */
  setGlobalConcurrency(concurrency: number, options?: SignalOptions): Promise<void> {
    return this.#change("setGlobalConcurrency", async () => {
      checkJobsLimit("concurrency", concurrency);
      await this.#limit({ concurrency }, options);
    });
  }

  /** Removes the limit on the number of active jobs. */
  removeGlobalConcurrency(options?: SignalOptions): Promise<void> {
    return this.#change("removeGlobalConcurrency", async () => {
      await this.#limit({ concurrency: null }, options);
    });
  }

  /** Lets at most `max` attempts start within any `durationMs` milliseconds across all processes, even after a restart. */
  setGlobalRateLimit(limit: RateLimit, options?: SignalOptions): Promise<void> {
    return this.#change("setGlobalRateLimit", async () => {
      await this.#limit({ rateLimit: rateLimitOf(limit) }, options);
    });
  }

  /** Removes the rate limit, and ends the queue's wait after a `RateLimitError`. */
  removeGlobalRateLimit(options?: SignalOptions): Promise<void> {
    return this.#change("removeGlobalRateLimit", async () => {
      await this.#limit({ rateLimit: null }, options);
    });
  }

  /** The limits that are in force. */
  limits(options?: SignalOptions): Promise<QueueLimits> {
    return this.#call("limits", async () =>
      limitsOf(headOf(await this.#items.get(HEAD_KEY, options)), this.#items.wallMs()),
    );
  }

  /** Stops the workers of all processes from taking jobs, even after a restart. Running jobs continue, and jobs can still be added. */
  pause(options?: SignalOptions): Promise<void> {
    return this.#change("pause", async () => {
      await this.#write(ALL_KEYS, (ask) => ask("pause", true), signalOf(options));
    });
  }

  /** Resumes a paused queue. */
  resume(options?: SignalOptions): Promise<void> {
    return this.#change("resume", async () => {
      await this.#write(ALL_KEYS, (ask) => ask("pause", false), signalOf(options));
    });
  }

  /** True between `pause` and `resume`. */
  isPaused(options?: SignalOptions): Promise<boolean> {
    return this.#call(
      "isPaused",
      async () => headOf(await this.#items.get(HEAD_KEY, options)).isPaused === true,
    );
  }

  /** Adds one job at each tick, while any process has a worker. Every process may make the same call; a call with other options changes the schedule. */
  schedule(name: string, options: ScheduleOptions<Data>): Promise<void> {
    return this.#change("schedule", async () => {
      checkScheduleName("name", name);
      const own = optionsOf<ScheduleOptions>(options, SCHEDULE_OPTIONS);
      const rules = rulesOf(own, this.#defaults);
      const sinceMs = this.#items.wallMs();
      const schedule = {
        name,
        ...timingOf(own, sinceMs),
        sinceMs,
        skipIfUnfinished: own.skipIfUnfinished || undefined,
        rules,
        text: this.#values.encode("data", own.data ?? null),
      };
      await this.#producer.schedule(schedule, own.signal);
    });
  }

  /** Removes a schedule, and keeps the jobs that it has added. Returns false if there is no schedule with this name. */
  unschedule(name: string, options?: SignalOptions): Promise<boolean> {
    return this.#change("unschedule", async () => {
      checkScheduleName("name", name);
      return (await this.#write([scheduleKey(name)], (ask) => ask("unschedule", name), signalOf(options)))
        .reply;
    });
  }

  /** The schedules, in the order of their names. */
  schedules(options?: SignalOptions): Promise<ScheduleInfo<Data>[]> {
    return this.#call("schedules", async () => {
      const schedules = await this.#read({ prefix: SCHEDULE_PREFIX }, listSchedules, signalOf(options));
      return schedules.map((each) => scheduleInfoOf<Data>(each, this.#values.decode));
    });
  }

  /** @internal */
  [JOIN](joining: Joining): QueueTransaction<Data> {
    const within = { joining, transaction: this.#items[JOIN](joining), parts: this.#parts };
    return {
      add: (data, options, ...more: readonly unknown[]) => {
        if (more.length > 0) throw new TypeError(NO_NAME);
        const job = this.#newJob(data, addOptionsOf(data, options, JOB_OPTIONS));
        const added = changeWithin(within, { add: job }).then((isNew) => ({ id: job.id, isNew }));
        // The body need not await the result: the transaction fails with the same error.
        return optionalToAwait(added);
      },
      remove: (id) => {
        checkJobId("id", id);
        return optionalToAwait(changeWithin(within, { remove: id }));
      },
      cancel: (id) => {
        checkJobId("id", id);
        return optionalToAwait(changeWithin(within, { cancel: id }));
      },
    };
  }

  #call<R>(name: keyof Queue & string, work: () => Promise<R>): Promise<R> {
    return this.#reporter.run(name, "other", () => settling(work));
  }

  /** Like `#call`, for a call that changes the queue, and so may be a mistake. */
  #change<R>(name: keyof Queue & string, work: () => Promise<R>): Promise<R> {
    const checked = (): Promise<R> => {
      this.#checks.plain(name);
      return work();
    };
    return this.#reporter.run(name, "transaction", () => settling(checked));
  }

  #add(data: Data, options: AddJobOptions | undefined): Promise<AddedJob> {
    const { transaction, signal, ...own } = addOptionsOf(data, options, ADD_OPTIONS);
    checkLive(signal, "adding the job");
    if (transaction !== undefined) return transaction.in(this).add(data, own);
    const job = this.#newJob(data, own);
    return this.#producer.change({ add: job }, signal).then((isNew) => ({ id: job.id, isNew }));
  }

  #newJob(data: Data, options: JobOptions): NewJob {
    if (options.id !== undefined) this.#recentIds.add(options.id);
    return newJob(data, options, {
      defaults: this.#defaults,
      values: this.#values,
      nowMs: this.#items.wallMs(),
    });
  }

  get #inner(): Items<string> {
    return (this.#itemsWithinCall ??= itemsWithinCall(this.#parts));
  }

  #follow(id: string, signal: AbortSignal | undefined): Follower {
    return new Follower({
      scope: this.#parts.scope,
      feed: this.#feed,
      job: { queue: this.name, id },
      signal,
      wasAdded: () => this.#recentIds.has(id, this.#items.wallMs()),
    });
  }

  #limit(change: LimitChange, options: SignalOptions | undefined): Promise<unknown> {
    return this.#write(ALL_KEYS, (ask) => ask("limit", change), signalOf(options));
  }

  async #list(request: PageRequest, signal: AbortSignal | undefined): Promise<JobPage<Data, Result>> {
    const page = await this.#read(
      ALL_KEYS,
      (items) => listJobs(items, { ...request, nowMs: this.#items.wallMs() }),
      signal,
    );
    return { ...page, jobs: page.jobs.map((job) => decodedJob(job, this.#values.decode)) };
  }

  #read<R>(
    keys: CallKeys,
    read: (items: TextReads) => Promise<R>,
    signal: AbortSignal | undefined,
  ): Promise<R> {
    const { scope, line } = this.#parts;
    const items = textReadsOf({
      getMany: (some) => this.#inner.getMany(some, { signal }),
      scan: (range) => this.#inner.scan({ ...range, signal }),
    });
    return scope.call(() => line.read(keys, () => read(items), { signal }));
  }

  /** Runs a write in call order. If it is cancelled, later calls still wait until its request has ended. */
  #write<R>(keys: CallKeys, send: (ask: Ask) => Promise<R>, signal: AbortSignal | undefined): Promise<R> {
    const { scope, line } = this.#parts;
    checkLive(signal, "the call on the queue");
    const written = scope.call(() => line.alone(keys, () => send(askOf(this.#parts)), { signal }));
    return cancellable(written, signal, "the call on the queue");
  }
}

// With isolatedDeclarations, only an interface can declare a member that is named by a symbol.
// oxlint-disable-next-line no-unused-vars -- it must have the type parameters of the class
export interface Queue<Data = unknown, Result = unknown> extends Joinable<QueueTransaction<Data>> {}

/** Opens a queue, and makes it if it is missing. */
export async function openQueue<Data, Result>(
  scope: Scope,
  name: string,
  options: QueueOptions | undefined,
  inherited: Durability,
): Promise<Queue<Data, Result>> {
  checkQueueName("name", name);
  scope.checkWritable();
  const {
    signal,
    durability = inherited,
    independent,
    encoding,
    ...defaults
  } = optionsOf<QueueOptions>(options, QUEUE_OPTIONS);
  const parts = await openOwnItems<string>(scope, `${QUEUES_DATASET}/${name}`, {
    encoding: "text",
    durability,
    signal,
  });
  const { shared } = scope;
  const checks = new CallChecks({ bodies: shared.bodies, clock: shared }, { of: "queue", independent });
  const values = encoding === "json" ? JSON_VALUES : structuredValues(shared);
  return new Queue(name, parts, { defaults: defaultsOf(defaults), values, checks });
}
