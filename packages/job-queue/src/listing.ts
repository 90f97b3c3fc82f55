/* Looks at jobs. These calls only read, so they also work on a volume at rest. A job that changes meanwhile may be left out of a list. */
import type { TextReads } from "@holdfast/item-store/internal";
import { prioritiesOf } from "./lines.ts";
import { type JobState, type Located, locate, stateByHead, stateByKey } from "./locate.ts";
import {
  type Claim,
  claimKey,
  dataKey,
  endOf,
  FAILED_PREFIX,
  type Failure,
  HEAD_KEY,
  LATER_KEY,
  laterPrefix,
  numberIn,
  parsed,
  readyKey,
  readyPrefix,
  type Schedule,
  SCHEDULE_PREFIX,
  TAIL_KEY,
  type Ticket,
} from "./records.ts";
import { headOf, laterOf, tailOf } from "./states.ts";

/** A job that is not done. */
export interface JobInfo<Data = unknown> {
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
  /** For a failed job: the message of its last error, or how its process ended. */
  readonly error?: string;
  /** The stack of that error. */
  readonly stack?: string;
  /** For a failed job: the time of the failure, in milliseconds since 1970. */
  readonly failedAtMs?: number;
}

/** One page of the jobs in one state. */
export interface JobPage<Data = unknown> {
  readonly jobs: readonly JobInfo<Data>[];
  /** Pass this cursor to `list` to get the next page. Absent on the last page. */
  readonly cursor?: string;
}

/** Which jobs to list. */
export interface PageRequest {
  readonly state: JobState;
  readonly cursor?: string | undefined;
  readonly limit: number;
}

/** Some jobs in the order of their keys. A list goes through its sections by falling rank. */
interface Section {
  readonly rank: number;
  /** The first jobs from this key on. */
  read(from: string, limit: number): Promise<readonly Located[]>;
}

/** Above every priority. */
const RETURNED_RANK = 1000;

/** A job that keeps moving is looked for so often. */
const LOOKS_MAX = 8;

/** The job with this id. The queue has a whole index, or the job has failed. */
export async function findJob<Data>(items: TextReads, id: string): Promise<JobInfo<Data> | undefined> {
  for (let count = 0; count < LOOKS_MAX; count += 1) {
    const [before] = await items.getMany([dataKey(id)]);
    if (before === undefined) return undefined;
    const job = await locate(items, id);
    const state = job && (stateByKey(job) ?? stateByHead(job, headOf((await items.getMany([HEAD_KEY]))[0])));
    const [text] = await items.getMany([dataKey(id)]);
    if (job !== undefined && state !== undefined && text === before) return infoOf(job, state, text);
    // The id of a job that is done is kept with this value.
    if (job === undefined && text === "null" && count > 0) return undefined;
  }
  return undefined;
}

/** Waiting jobs come in the order in which they would start, delayed ones by priority and time, and failed ones by id. */
export async function listJobs<Data>(
  items: TextReads,
  { state, cursor, limit }: PageRequest,
): Promise<JobPage<Data>> {
  const [rank, from] = cursor === undefined ? [Infinity, ""] : placeOf(cursor, state);
  const found: { readonly job: Located; readonly rank: number }[] = [];
  for (const section of await sectionsOf(items, state)) {
    if (section.rank > rank || found.length > limit) continue;
    const jobs = await section.read(section.rank === rank ? from : "", limit + 1 - found.length);
    found.push(...jobs.map((job) => ({ job, rank: section.rank })));
  }
  const page = found.slice(0, limit);
  const texts = await items.getMany(page.map(({ job }) => dataKey(job.ticket.id)));
  const jobs = page.flatMap(({ job }, index) => {
    const text = texts[index];
    return text === undefined ? [] : infoOf<Data>(job, state, text);
  });
  const next = found[limit];
  return next === undefined ? { jobs } : { jobs, cursor: cursorOf(state, next.rank, next.job.key) };
}

/** The cursor of a list that begins at a key. */
export function cursorOf(state: JobState, rank: number, key: string): string {
  return `${state}:${rank}:${encodeURIComponent(key)}`;
}

/** All schedules, by name. */
export async function listSchedules(items: TextReads): Promise<readonly Schedule[]> {
  const range = { from: SCHEDULE_PREFIX, to: endOf(SCHEDULE_PREFIX), limit: Infinity };
  return (await items.scan(range)).map(({ value }) => parsed<Schedule>(value));
}

/** The tickets that wait or are delayed, each line from its first one on. */
export function waitingSections(
  items: TextReads,
  [headText, tailText, laterText]: readonly (string | undefined)[],
): Readonly<Record<"waiting" | "delayed", readonly Section[]>> {
  const [head, tail, later] = [headOf(headText), tailOf(tailText), laterOf(laterText)];
  const returned = head.returned.map(({ key }) => key);
  const ready = prioritiesOf(tail)
    .filter((priority) => (head.next[priority] ?? 0) < (tail[priority] ?? 0))
    .map((priority) =>
      scanned(items, priority, readyPrefix(priority), readyKey(priority, head.next[priority] ?? 0)),
    );
  const delayed = prioritiesOf(later.from).map((priority) =>
    scanned(items, priority, laterPrefix(priority), later.from[priority] ?? laterPrefix(priority)),
  );
  return { waiting: [listed(items, RETURNED_RANK, returned), ...ready], delayed };
}

async function sectionsOf(items: TextReads, state: JobState): Promise<readonly Section[]> {
  if (state === "failed") return [scanned(items, 0, FAILED_PREFIX, FAILED_PREFIX)];
  const states = await items.getMany([HEAD_KEY, TAIL_KEY, LATER_KEY]);
  if (state !== "active") return waitingSections(items, states)[state];
  const claims = await items.getMany(headOf(states[0]).workers.map(claimKey));
  return [
    listed(
      items,
      0,
      claims.flatMap((text) => parsed<Claim>(text)?.keys ?? []),
    ),
  ];
}

/** @param first - No ticket of the section has a lower key. */
function scanned(items: TextReads, rank: number, prefix: string, first: string): Section {
  return {
    rank,
    async read(from, limit) {
      const isPassed = !from.startsWith(prefix) || numberIn(from) < numberIn(first);
      const rows = await items.scan({ from: isPassed ? first : from, to: endOf(prefix), limit });
      return rows.map(({ key, value }) => locatedOf(key, value));
    },
  };
}

function listed(items: TextReads, rank: number, all: readonly string[]): Section {
  return {
    rank,
    async read(from, limit) {
      const keys = all.filter((key) => key >= from).sort();
      const jobs: Located[] = [];
      // A job that has ended meanwhile must not make the list seem to be over.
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
  const record = parsed<Ticket | Failure>(text);
  return "ticket" in record ? { key, ticket: record.ticket, failure: record } : { key, ticket: record };
}

function infoOf<Data>({ ticket, failure }: Located, state: JobState, text: string): JobInfo<Data> {
  const { id, priority = 0, startsCount, dueAtMs, schedule } = ticket;
  const { ticket: _ticket, ...reason } = failure ?? {};
  const attempts = startsCount + Number(state === "active");
  return {
    id,
    state,
    data: parsed<Data>(text),
    priority,
    attempts,
    dueAtMs,
    ...(schedule !== undefined && { schedule }),
    ...reason,
  };
}

function placeOf(cursor: string, state: JobState): readonly [rank: number, key: string] {
  const [, of, rank, key = ""] = /^([a-z]+):(-?\d+):(q%2F.*)$/.exec(cursor) ?? [];
  const refusal = `cursor must come from a list of ${state} jobs`;
  if (of !== state) throw new RangeError(refusal);
  try {
    return [Number(rank), decodeURIComponent(key)];
  } catch (cause) {
    throw new RangeError(refusal, { cause });
  }
}
