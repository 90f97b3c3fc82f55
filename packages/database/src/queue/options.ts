/* The options of a queue's calls. Unknown ones are refused. */
import {
  asCursor,
  type Check,
  checkBoolean,
  checkFunction,
  checkSignal,
  checkText,
  integerIn,
  numberIn,
  objectWith,
  type OptionChecks,
  optionsOf,
  outOfRange,
  type SignalOptions,
  textUpTo,
  wrongType,
} from "@holdfast/environment/internal";
import { ABORT_OPTIONS, type AbortOptions } from "@holdfast/item-store/internal";
import { type IndependenceOptions, mistakeInDuration, refusalOf } from "@holdfast/datasets/internal";
import {
  ID_LENGTH_MAX,
  JOB_STATES,
  type JobState,
  type KeepRule,
  PRIORITY_MAX,
  type RateLimit,
  SCHEDULE_NAME_LENGTH_MAX,
} from "@holdfast/job-queue/internal";
import { checkedLater, DURABILITY_OPTIONS, type DurabilityOptions } from "../calls/options.ts";
import type { Transaction } from "../transactions/transaction-types.ts";
import { checkReplaces, type ReplacingOptions } from "../handle/replacing.ts";

/** How a job is run, retried and remembered. */
export interface JobRules {
  /** The maximum number of attempts before the job fails. An attempt also counts if its process dies. Default 3. */
  readonly attempts?: number | undefined;
  /** The pause before the first retry, in milliseconds. The pause doubles with each retry, up to an hour. Default 1,000. */
  readonly backoffMs?: number | undefined;
  /** The id stays taken for this many milliseconds after the job is done. Default 0. */
  readonly keepIdMs?: number | undefined;
  /** Keeps the completed job with its result, which `waitUntilFinished` needs. With the default, `false`, a completed job is deleted. */
  readonly keepCompleted?: KeepRule | false | undefined;
  /** Limits how long the job is kept if it fails. With the default, `true`, it stays until it is retried or removed. */
  readonly keepFailed?: KeepRule | true | undefined;
  /** A whole number from -100 to 100. Jobs with a higher priority start first. Default 0. */
  readonly priority?: number | undefined;
  /** An attempt that takes longer than this many milliseconds fails, and its signal aborts. `Infinity` sets no limit. By default the worker's option applies. */
  readonly timeoutMs?: number | undefined;
}

/** How to open a queue. Its `JobRules` are the defaults for the jobs that this handle adds. After `work`, all but `priority` are also the defaults of the queue. */
export interface QueueOptions extends JobRules, DurabilityOptions, IndependenceOptions, SignalOptions {
  /** With "json", this handle stores and reads data, results and progress as JSON, so a date is its text. By default they keep their types. */
  readonly encoding?: "structured" | "json" | undefined;
}

/** How to add a job within a transaction. */
export interface JobOptions extends JobRules {
  /** The job starts no earlier than this many milliseconds after the call. */
  readonly delayMs?: number | undefined;
  /** Text of 1 to 256 characters. Nothing is added while a job with this id waits, runs or is kept. */
  readonly id?: string | undefined;
  /** If true, this job replaces an existing job with the same id, unless that job is running. */
  readonly replace?: boolean | undefined;
  /**
   * If true, the job runs once more even if its id is taken. If the existing job is running, the new job is added when that job ends.
   * If the existing job is waiting, it gets the new data and all its attempts. If it has failed or is done, the new job is added.
   */
  readonly runAgain?: boolean | undefined;
}

/** How to add a job. */
export interface AddJobOptions extends JobOptions, SignalOptions {
  /** The job is added if this transaction commits. */
  readonly transaction?: Pick<Transaction, "in"> | undefined;
}

/** Options of a worker. */
export interface WorkOptions extends ReplacingOptions, SignalOptions {
  /** The maximum number of jobs that run at the same time; 1 to 1,000. Default 1. */
  readonly concurrency?: number | undefined;
  /** A process that is paused for longer than this loses its jobs; in milliseconds, at least 1,000. Default 60,000. */
  readonly leaseMs?: number | undefined;
  /** The time limit of an attempt in milliseconds, if neither the job nor its queue has a `timeoutMs`. By default there is no limit. */
  readonly timeoutMs?: number | undefined;
  /** Called with each database error, after which the worker tries again. By default these errors are emitted as process warnings. */
  readonly onError?: ((error: Error) => void) | undefined;
  /** Closes the worker cleanly. */
  readonly signal?: AbortSignal | undefined;
}

/** Which events to follow. */
export interface JobEventsOptions extends AbortOptions, SignalOptions, ReplacingOptions {
  /** Reports only the events of the job with this id, from its present progress or outcome until its end. */
  readonly id?: string | undefined;
}

/** Which failed jobs to list. */
export interface FailedJobsOptions extends SignalOptions {
  /** Only ids after this one. */
  readonly after?: string | undefined;
  /** The maximum number of jobs. */
  readonly limit?: number | undefined;
}

/** Which jobs to delete. */
export interface CleanJobsOptions extends SignalOptions {
  /** Only jobs that have ended at least this many milliseconds ago. Default 0. */
  readonly olderThanMs?: number | undefined;
}

/** Which jobs to list. */
export interface ListJobsOptions extends SignalOptions {
  /** The `cursor` of the previous page. */
  readonly cursor?: string | undefined;
  /** The maximum number of jobs in the page; 1 to 10,000. Default 100. */
  readonly limit?: number | undefined;
}

/** The times at which a schedule adds a job, and the job's data. It needs either `cron` or `everyMs`. */
export interface ScheduleOptions<Data = unknown> extends JobRules, SignalOptions {
  /** Minute, hour, day, month and weekday, as in a crontab. With six fields, the first field is the second. */
  readonly cron?: string | undefined;
  /** Ticks at each multiple of this many milliseconds since 1970; at least 100. */
  readonly everyMs?: number | undefined;
  /** The zone of `cron`: a place such as "Europe/Berlin", or an offset such as "+01:00". Default "UTC". */
  readonly timeZone?: string | undefined;
  /** If true, a tick adds no job while the last job of this schedule waits, is delayed or runs. */
  readonly skipIfUnfinished?: boolean | undefined;
  /** The data of each job. Default `null`. */
  readonly data?: Data | undefined;
}

/** The shortest interval of a schedule. Each tick costs a commit. */
const EVERY_MS_MIN = 100;

const CRON_LENGTH_MAX = 1000;

const PAGE_JOBS_MAX = 10_000;

/**
 * The longest delay or duration in a queue's options: a century, so that due times fit the fixed number of digits in
 * keys.
 */
export const DURATION_MS_MAX: number = 100 * 365 * 24 * 3_600_000;

/**
 * The highest concurrency of a worker. It is limited because the worker's roster, which lists its running jobs, is
 * rewritten whenever they change.
 */
const CONCURRENCY_MAX = 1000;

/** The shortest lease of a job that a worker may choose. A shorter one would expire during a failover of the server. */
const LEASE_MS_MIN = 1000;

/**
 * The highest number of jobs in a queue's limits and in its rules for keeping ended jobs. A job's sequence number plus
 * this count still fits the fixed number of digits in keys.
 */
const COUNT_MAX = 1e12;

const NAME = /^[a-z\d][\w.-]{0,199}$/i;

/** Accepts the name of a queue, which is a part of its dataset's name. */
export const checkQueueName: Check = (name, value) => {
  checkText(name, value);
  if (!NAME.test(value))
    throw outOfRange(name, 'an ASCII letter or digit, followed by up to 199 of these or of "._-"', value);
};

/** Accepts the name of a schedule, which is a part of ids. */
export const checkScheduleName: Check = (name, value) => {
  checkText(name, value);
  if (value === "" || value.length > SCHEDULE_NAME_LENGTH_MAX || /\p{Cc}/u.test(value))
    throw outOfRange(
      name,
      `text of 1 to ${SCHEDULE_NAME_LENGTH_MAX} characters, without control characters`,
      value,
    );
};

/** Accepts the id of a job. */
export const checkJobId: Check = (name, value) => {
  checkText(name, value);
  if (value === "" || value.length > ID_LENGTH_MAX)
    throw outOfRange(name, `text of 1 to ${ID_LENGTH_MAX} characters`, value);
};

/** Accepts the state of a job. */
export function checkJobState(name: string, value: unknown): asserts value is JobState {
  checkText(name, value);
  if (!JOB_STATES.some((state) => state === value))
    throw outOfRange(name, '"waiting", "delayed", "active", "failed" or "completed"', value);
}

/** Accepts the state of a job that has ended. */
export function checkEndState(name: string, value: unknown): void {
  checkText(name, value);
  if (value !== "completed" && value !== "failed") throw outOfRange(name, '"completed" or "failed"', value);
}

/** Accepts the time for which a job waits. */
export const checkDelay: Check = duration(numberIn, 0);

/** Accepts the number of jobs in a limit of a queue. */
export const checkJobsLimit: Check = integerIn(1, COUNT_MAX);

/** A checked copy. @throws TypeError or RangeError */
export function rateLimitOf(given: RateLimit): RateLimit {
  const checks = { max: checkedLater, durationMs: checkedLater };
  const { max, durationMs } = optionsOf<RateLimit>(given, checks, "limit");
  checkJobsLimit("limit.max", max);
  duration(integerIn, 1)("limit.durationMs", durationMs);
  return { max, durationMs };
}

const KEEP_RULE: OptionChecks<KeepRule> = {
  ageMs: duration(integerIn, 0),
  count: integerIn(0, COUNT_MAX),
};

/** Accepts a rule for keeping jobs, or the default of having none. */
function keepRuleOr(none: boolean): Check {
  return (name, value) => {
    const { ageMs, count } =
      typeof value === "object" && value !== null ? optionsOf<KeepRule>(value, KEEP_RULE, name) : {};
    if (ageMs === undefined && count === undefined && value !== none)
      throw wrongType(name, `an object with ageMs, count or both, or ${none}`, value);
  };
}

const checkTimeout: Check = duration(numberIn, 1);

const RULES: OptionChecks<JobRules> = {
  attempts: integerIn(1, Number.MAX_SAFE_INTEGER),
  backoffMs: duration(numberIn, 0),
  keepIdMs: duration(integerIn, 0),
  keepCompleted: keepRuleOr(false),
  keepFailed: keepRuleOr(true),
  priority: integerIn(-PRIORITY_MAX, PRIORITY_MAX),
  timeoutMs: (name, value) => (value === Infinity ? undefined : checkTimeout(name, value)),
};

/** The checks of {@link QueueOptions}. */
export const QUEUE_OPTIONS: OptionChecks<QueueOptions> = {
  ...RULES,
  ...DURABILITY_OPTIONS,
  encoding(name, value) {
    checkText(name, value);
    if (value !== "structured" && value !== "json") throw outOfRange(name, '"structured" or "json"', value);
  },
  independent: checkBoolean,
  signal: checkSignal,
};

/** The checks of {@link JobOptions}. */
export const JOB_OPTIONS: OptionChecks<JobOptions> = {
  delayMs: checkDelay,
  id: checkJobId,
  replace: checkBoolean,
  runAgain: checkBoolean,
  ...RULES,
};

/** The checks of {@link AddJobOptions}. */
export const ADD_OPTIONS: OptionChecks<AddJobOptions> = {
  ...JOB_OPTIONS,
  transaction: objectWith("in"),
  signal: checkSignal,
};

/** The checks of {@link WorkOptions}. */
export const WORK_OPTIONS: OptionChecks<WorkOptions> = {
  concurrency: integerIn(1, CONCURRENCY_MAX),
  leaseMs: duration(numberIn, LEASE_MS_MIN),
  timeoutMs: checkTimeout,
  onError: checkFunction,
  replaces: checkReplaces,
  signal: checkSignal,
};

/** The checks of {@link JobEventsOptions}. */
export const EVENTS_OPTIONS: OptionChecks<JobEventsOptions> = {
  id: checkJobId,
  replaces: checkReplaces,
  signal: checkSignal,
  ...ABORT_OPTIONS,
};

/** The checks of {@link FailedJobsOptions}. */
export const FAILED_OPTIONS: OptionChecks<FailedJobsOptions> = {
  after: asCursor(checkJobId),
  limit: integerIn(0, Infinity),
  signal: checkSignal,
};

/** The checks of {@link CleanJobsOptions}. */
export const CLEAN_OPTIONS: OptionChecks<CleanJobsOptions> = { olderThanMs: checkDelay, signal: checkSignal };

/** The checks of {@link ListJobsOptions}. */
export const LIST_OPTIONS: OptionChecks<ListJobsOptions> = {
  cursor: asCursor(checkText),
  limit: integerIn(1, PAGE_JOBS_MAX),
  signal: checkSignal,
};

/** The checks of {@link ScheduleOptions}. */
export const SCHEDULE_OPTIONS: OptionChecks<ScheduleOptions> = {
  cron: textUpTo(CRON_LENGTH_MAX),
  everyMs: duration(integerIn, EVERY_MS_MIN),
  timeZone: checkText,
  skipIfUnfinished: checkBoolean,
  data: checkedLater,
  ...RULES,
  signal: checkSignal,
};

/** Accepts a duration of at least `minMs`, and refuses a point in time in its place. */
function duration(within: (min: number, max: number) => Check, minMs: number): Check {
  const check = within(minMs, DURATION_MS_MAX);
  return (name, value) => {
    check(name, value);
    const mistake = mistakeInDuration(name, value, "pass a duration, such as the difference to Date.now()");
    if (mistake !== undefined) throw refusalOf(mistake, "the call");
  };
}
