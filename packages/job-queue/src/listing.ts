/*
 * Finds and lists jobs. These calls only read, so they also work on a volume that no process has open. A job that
 * changes meanwhile may be left out of a list.
 */
import { invalidCursor, utf8 } from "@holdfast/environment/internal";
import { type TextItem, type TextReads, USER_KEY_BYTES_MAX } from "@holdfast/item-store/internal";
import { prioritiesOf } from "./lines.ts";
import { type JobState, type Located, locate, stateByHead, stateByKey } from "./locate.ts";
import {
  COMPLETED_PREFIX,
  dataKey,
  type Decode,
  type Ending,
  endOf,
  FAILED_PREFIX,
  failedKey,
  type Failure,
  HEAD_KEY,
  type JobTicket,
  LATER_KEY,
  laterPrefix,
  NEWEST_FAILED_PREFIX,
  newestFailedKey,
  numberIn,
  parsed,
  readyKey,
  readyPrefix,
  reasonOf,
  resultKey,
  type Roster,
  rosterKey,
  type Schedule,
  SCHEDULE_PREFIX,
  TAIL_KEY,
} from "./records.ts";
import { isOverAge } from "./retention.ts";
import { heldKeysOf } from "./returned.ts";
import { headOf, laterOf, tailOf } from "./states.ts";

/** A job in a queue. */
export interface JobInfo<Data = unknown, Result = unknown> {
  readonly id: string;
  readonly state: JobState;
  readonly data: Data;
  readonly priority: number;
  /** The number of times that the job was started. */
  readonly attempts: number;
  /** The time at which the job is or was due, in milliseconds since 1970. */
  readonly dueAtMs: number;
  /** The name of the schedule that added the job. */
  readonly schedule?: string;
  /** The last value that a handler has passed to `updateProgress`. */
  readonly progress?: unknown;
  /** The message of the job's last error, or how the process that ran it ended. A completed job has none. */
  readonly error?: string;
  /** The `name` of the job's last error, unless it is "Error". */
  readonly errorName?: string;
  /** The `code` of the job's last error. */
  readonly errorCode?: string | number;
  /** The stack of the job's last error. */
  readonly stack?: string;
  /** The messages of the errors behind the job's last error: its `cause`, and the members of an `AggregateError`. */
  readonly causes?: readonly string[];
  /** For a failed job: the time of the failure, in milliseconds since 1970. */
  readonly failedAtMs?: number;
  /** For a completed job: the return value of its handler. */
  readonly result?: Result;
  /** For a completed job: true if the database had no space for its result. */
  readonly isResultLost?: true;
  /** For a completed job: the time of its end, in milliseconds since 1970. */
  readonly finishedAtMs?: number;
}

/** One page of the jobs in one state. */
export interface JobPage<Data = unknown, Result = unknown> {
  readonly jobs: readonly JobInfo<Data, Result>[];
  /** Pass this cursor to `list` to get the next page. Absent on the last page. */
  readonly cursor?: string;
}

/** A job whose data, progress and result are still text. Its data is undefined only if it is longer than a `lengthMax`. */
export interface StoredJob extends JobInfo<string | undefined, string> {
  readonly progress?: string;
}

/** A page of such jobs. */
export interface StoredPage extends Pick<JobPage, "cursor"> {
  readonly jobs: readonly StoredJob[];
}

/** A schedule of a queue. It has either `cron` and `timeZone`, or `everyMs`. */
export interface ScheduleInfo<Data = unknown> {
  readonly name: string;
  readonly cron?: string;
  readonly timeZone?: string;
  readonly everyMs?: number;
  readonly skipIfUnfinished?: true;
  readonly data: Data;
  /** The time of the next tick for which no job was added yet, in milliseconds since 1970. */
  readonly nextAtMs: number;
}

/** Which jobs to list. */
export interface PageRequest {
  readonly state: JobState;
  readonly cursor?: string | undefined;
  readonly limit: number;
  /** The current time. Ended jobs whose retention has expired by then are omitted. */
  readonly nowMs?: number | undefined;
  /**
   * Data and results longer than this many characters are returned as undefined. They are not even read, except for
   * jobs that are stored in the queue's format 3.
   */
  readonly lengthMax?: number | undefined;
  /** If true, failed jobs come newest first, and not by id. */
  readonly isNewestFirst?: boolean | undefined;
}

/** An ordered part of a job list. A list consists of its sections in descending order of rank. */
interface Section {
  readonly rank: number;
  /** Reads up to `limit` jobs, starting at the key `from`. */
  read(from: string, limit: number): Promise<readonly Located[]>;
}

/** Jobs that were returned to the queue are listed first, so their rank is above every priority. */
const RETURNED_RANK = 1000;

/** The maximum number of extra jobs that a list reads ahead while it skips expired jobs. */
const AHEAD_MAX = 1000;

/** The maximum number of attempts to read a job whose state keeps changing between reads. */
const LOOKS_MAX = 8;

/** Finds a job by id. Unless the job has failed, that requires the queue's index to be complete. */
export async function findJob(
  items: TextReads,
  id: string,
  nowMs: number = -Infinity,
): Promise<StoredJob | undefined> {
  for (let count = 0; count < LOOKS_MAX; count += 1) {
    const [before] = await items.getMany([dataKey(id)]);
    if (before === undefined) return undefined;
    const job = await locate(items, id);
    if (isOverAge(job?.ending, nowMs)) return undefined;
    const state = job && (stateByKey(job) ?? stateByHead(job, headOf((await items.getMany([HEAD_KEY]))[0])));
    const keys = job === undefined ? [dataKey(id)] : valueKeysOf(job, Infinity);
    const texts = await items.getMany(keys);
    const [text] = texts;
    if (job !== undefined && state !== undefined && text === before && !texts.includes(undefined))
      return infoOf(job, state, texts);
    // Data of "null" without a job record is no job. It only keeps the id of a completed job reserved (`keepIdMs`).
    if (job === undefined && text === "null" && count > 0) return undefined;
  }
  return undefined;
}

/** Waiting jobs come in the order in which they would start, delayed ones by priority and time, and the others by id. */
export async function listJobs(
  items: TextReads,
  { state, cursor, limit, nowMs = -Infinity, lengthMax = Infinity, isNewestFirst }: PageRequest,
): Promise<StoredPage> {
  const [rank, from] = cursor === undefined ? [Infinity, ""] : placeOf(cursor, state);
  const found: { readonly job: Located; readonly rank: number }[] = [];
  let passedCount = 0;
  const isByTime = state === "failed" && isNewestFirst === true;
  for (const section of isByTime ? newestFailedSections(items) : await sectionsOf(items, state)) {
    let start = section.rank === rank ? from : "";
    while (section.rank <= rank && found.length <= limit) {
      const jobs = await section.read(start, limit + 1 - found.length + Math.min(passedCount, AHEAD_MAX));
      const living = jobs.filter(({ ending }) => !isOverAge(ending, nowMs));
      for (const job of living) found.push({ job, rank: section.rank });
      if (living.length === jobs.length) break;
      passedCount += jobs.length - living.length;
      start = `${jobs.at(-1)?.key}\0`;
    }
  }
  const page = found.slice(0, limit);
  const keys = page.flatMap(({ job }) => valueKeysOf(job, lengthMax));
  const texts = new Map((await items.getMany(keys)).map((text, index) => [keys[index], text]));
  const jobs = page.flatMap(({ job }) => {
    if (valueKeysOf(job, lengthMax).some((key) => texts.get(key) === undefined)) return [];
    const [data, result] = [texts.get(dataKey(job.ticket.id)), texts.get(resultKey(job.ticket.id))];
    return infoOf(job, state, [(data?.length ?? 0) > lengthMax ? undefined : data, result]);
  });
  const next = found[limit];
  return next === undefined ? { jobs } : { jobs, cursor: cursorOf(state, next.rank, next.job.key) };
}

/** A job as programs see it. It must have been read without a `lengthMax`. */
export function decodedJob<Data, Result>(
  { result, ...job }: StoredJob,
  decode: Decode,
): JobInfo<Data, Result> {
  return {
    ...job,
    data: decode<Data>(job.data ?? "null"),
    ...(job.progress !== undefined && { progress: decode(job.progress) }),
    ...(result !== undefined && { result: decode<Result>(result) }),
  };
}

/** Encodes the cursor of a job list's page that begins at `key`, in the part of the list that has this rank. */
export function cursorOf(state: JobState, rank: number, key: string): string {
  return `${state}:${rank}:${encodeURIComponent(key)}`;
}

/** The first schedules, by name. */
export async function listSchedules(
  items: TextReads,
  limit: number = Infinity,
): Promise<readonly Schedule[]> {
  const range = { from: SCHEDULE_PREFIX, to: endOf(SCHEDULE_PREFIX), limit };
  return (await items.scan(range)).map(({ value }) => parsed<Schedule>(value));
}

/** A schedule as programs see it. */
export function scheduleInfoOf<Data>(
  { name, timing, text, nextAtMs, skipIfUnfinished }: Schedule,
  decode: Decode,
): ScheduleInfo<Data> {
  return {
    name,
    ...timing,
    ...(skipIfUnfinished && { skipIfUnfinished }),
    data: decode<Data>(text),
    nextAtMs,
  };
}

/**
 * The ordered parts that make up the lists of waiting and of delayed jobs. Each part starts at its first job that no
 * worker has taken.
 */
export function waitingSections(
  items: TextReads,
  [headText, tailText, laterText]: readonly (string | undefined)[],
): Readonly<Record<"waiting" | "delayed", readonly Section[]>> {
  const [head, tail, later] = [headOf(headText), tailOf(tailText), laterOf(laterText)];
  const returned = head.returned.filter(({ isHeld }) => isHeld !== true).map(({ key }) => key);
  const held = Object.entries(heldKeysOf(head.returned)).map(([priority, keys]) =>
    inOrder(items, Number(priority) + 0.5, keys),
  );
  const ready = prioritiesOf(tail)
    .filter((priority) => (head.next[priority] ?? 0) < (tail[priority] ?? 0))
    .map((priority) =>
      scanned(items, priority, readyPrefix(priority), readyKey(priority, head.next[priority] ?? 0)),
    );
  const delayed = prioritiesOf(later.from).map((priority) =>
    scanned(items, priority, laterPrefix(priority), later.from[priority] ?? laterPrefix(priority)),
  );
  const waiting = [inOrder(items, RETURNED_RANK, returned), ...held, ...ready];
  return { waiting: waiting.sort((one, other) => other.rank - one.rank), delayed };
}

/** The rosters of the workers that hold jobs. */
export async function listRosters(items: TextReads): Promise<readonly Roster[]> {
  const { workers } = headOf((await items.getMany([HEAD_KEY]))[0]);
  return (await items.getMany(workers.map(rosterKey))).flatMap((text) => parsed<Roster>(text) ?? []);
}

async function sectionsOf(items: TextReads, state: JobState): Promise<readonly Section[]> {
  if (state === "failed") return [scanned(items, 0, FAILED_PREFIX, FAILED_PREFIX)];
  if (state === "completed") return [scanned(items, 0, COMPLETED_PREFIX, COMPLETED_PREFIX)];
  if (state !== "active")
    return waitingSections(items, await items.getMany([HEAD_KEY, TAIL_KEY, LATER_KEY]))[state];
  const keys = (await listRosters(items)).flatMap((roster) => roster.keys).sort();
  return [listed(items, 0, (from) => keys.filter((key) => key >= from))];
}

/**
 * The failed jobs that have a place among the newest, and then the others by id. A full database and the servers up to 0.7 write no such
 * place, and those servers delete none.
 */
function newestFailedSections(items: TextReads): readonly Section[] {
  const placed = filtered(items, 1, NEWEST_FAILED_PREFIX, async (rows) => {
    const texts = await items.getMany(rows.map(({ key }) => failedKey(key.split("/").slice(3).join("/"))));
    return rows.flatMap(({ key }, index) => {
      const ending = parsed<Failure>(texts[index]);
      return ending !== undefined && newestFailedKey(ending) === key
        ? { key, ticket: ending.ticket, ending }
        : [];
    });
  });
  const others = filtered(items, 0, FAILED_PREFIX, async (rows) => {
    const places = await items.getMany(rows.map(({ value }) => newestFailedKey(parsed<Failure>(value))));
    return rows.flatMap(({ key, value }, index) =>
      places[index] === undefined ? locatedOf(key, value) : [],
    );
  });
  return [placed, others];
}

/** A part of a job list for which only some of the rows with a key prefix stand. */
function filtered(
  items: TextReads,
  rank: number,
  prefix: string,
  jobsOf: (rows: readonly TextItem[]) => Promise<readonly Located[]>,
): Section {
  return {
    rank,
    async read(start, limit) {
      const jobs: Located[] = [];
      let from = start.startsWith(prefix) ? start : prefix;
      for (let count = limit; jobs.length < limit; count = AHEAD_MAX) {
        const rows = await items.scan({ from, to: endOf(prefix), limit: count });
        for (const job of await jobsOf(rows)) jobs.push(job);
        if (rows.length < count) break;
        from = `${rows.at(-1)?.key}\0`;
      }
      return jobs.slice(0, limit);
    },
  };
}

/**
 * A part of a job list that is read by scanning a key prefix.
 * @param first - A lower bound for the keys of its jobs.
 */
function scanned(items: TextReads, rank: number, prefix: string, first: string): Section {
  return {
    rank,
    async read(from, limit) {
      const isPassed = !from.startsWith(prefix) || (first !== prefix && numberIn(from) < numberIn(first));
      const rows = await items.scan({ from: isPassed ? first : from, to: endOf(prefix), limit });
      return rows.map(({ key, value }) => locatedOf(key, value));
    },
  };
}

/**
 * A part of a job list whose jobs come in the order of `keys`. If the key at the page cursor is no longer among them,
 * that job and all before it have started, so reading restarts at the first key.
 */
function inOrder(items: TextReads, rank: number, keys: readonly string[]): Section {
  return listed(items, rank, (from) => keys.slice(Math.max(0, keys.indexOf(from))));
}

function listed(items: TextReads, rank: number, keysFrom: (key: string) => string[]): Section {
  return {
    rank,
    async read(from, limit) {
      const keys = keysFrom(from);
      const jobs: Located[] = [];
      // Jobs that have ended meanwhile are replaced by further ones, because a short page would signal the end of the
      // list.
      while (keys.length > 0 && jobs.length < limit) {
        const some = keys.splice(0, limit - jobs.length);
        const texts = await items.getMany(some);
        for (const [index, key] of some.entries()) {
          const text = texts[index];
          if (text !== undefined) jobs.push(locatedOf(key, text));
        }
      }
      return jobs;
    },
  };
}

function locatedOf(key: string, text: string): Located {
  const record = parsed<JobTicket | Ending>(text);
  return "ticket" in record ? { key, ticket: record.ticket, ending: record } : { key, ticket: record };
}

/** The keys of a job's data and result, as far as they exist and are short enough. */
function valueKeysOf(
  { ticket: { id, dataLength = 1 }, ending }: Located,
  lengthMax: number,
): readonly string[] {
  const resultLength = ending !== undefined && "finishedAtMs" in ending ? ending.resultLength : undefined;
  return [
    ...(dataLength <= lengthMax ? [dataKey(id)] : []),
    ...(resultLength !== undefined && resultLength <= lengthMax ? [resultKey(id)] : []),
  ];
}

function infoOf(
  { ticket, ending }: Located,
  state: JobState,
  [data, result]: readonly (string | undefined)[],
): StoredJob {
  const { id, priority = 0, startsCount, dueAtMs, schedule, progress, reason } = ticket;
  const attempts = startsCount + Number(state === "active");
  return {
    id,
    state,
    data,
    priority,
    attempts,
    dueAtMs,
    ...(schedule !== undefined && { schedule }),
    ...(progress !== undefined && { progress }),
    ...reason,
    ...(ending !== undefined &&
      ("failedAtMs" in ending
        ? { failedAtMs: ending.failedAtMs, ...reasonOf(ending) }
        : { finishedAtMs: ending.finishedAtMs, ...(ending.isResultLost && { isResultLost: true }) })),
    ...(result !== undefined && { result }),
  };
}

function placeOf(cursor: string, state: JobState): readonly [rank: number, key: string] {
  const [, of, rank, key = ""] = /^([a-z]+):(-?\d+(?:\.5)?):(q%2F.*)$/.exec(cursor) ?? [];
  const refusal = (options?: ErrorOptions): Error =>
    invalidCursor("cursor", new RangeError(`cursor must come from a list of ${state} jobs`, options));
  let from: string;
  try {
    from = decodeURIComponent(key);
  } catch (cause) {
    throw refusal({ cause });
  }
  if (of !== state || utf8.encode(from).length > USER_KEY_BYTES_MAX) throw refusal();
  return [Number(rank), from];
}
