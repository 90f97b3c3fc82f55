/* Reads what the page of one queue shows. The cost of a list does not grow with the number of jobs, or with the size of their data. */
import { hasCode } from "@holdfast/environment/internal";
import { wallClockMs } from "@holdfast/environment/real-time";
import type { TextReads } from "@holdfast/item-store/internal";
import {
  type Completion,
  completedKey,
  findJob,
  ID_LENGTH_MAX,
  JOB_STATES,
  type JobState,
  listJobs,
  listSchedules,
  parsed,
  QUEUES_DATASET,
  type Schedule,
  type StoredPage,
} from "@holdfast/job-queue/internal";
import { abandonedJobs, type QueueSource, type QueueStatus, readQueue } from "@holdfast/monitoring";
import type { PagePlace } from "../page-trail.ts";
import { HttpRefusal } from "../refusal.ts";

/** What a request for a queue's status page asks for, and what it is allowed to see. */
export interface QueueQuery extends PagePlace {
  readonly name: string;
  /**
   * The state whose jobs are to be listed. Undefined for the overview, which has the first jobs of each state and the
   * schedules.
   */
  readonly state: JobState | undefined;
  /** The id of the one job to show, with its long values. */
  readonly job: string | undefined;
  /** Everybody may see counts. "jobs" adds ids, errors, progress and schedules, and "data" adds data, results and stacks. */
  readonly shows: "counts" | "jobs" | "data";
}

/** The state of one queue at one time, as its page shows it. */
export interface QueueView extends QueueQuery {
  readonly timeMs: number;
  readonly queue: QueueStatus;
  /** The listed jobs, by state. A job's data and result are undefined if they may not be shown, or are too long. */
  readonly pages: readonly (StoredPage & { readonly state: JobState })[];
  /** The ids of the listed jobs whose result is too long for a list. */
  readonly longResults: ReadonlySet<string>;
  /** For the id of each active job without a worker, what has become of that. */
  readonly abandoned: ReadonlyMap<string, string>;
  readonly schedules: readonly Schedule[];
  readonly hasMoreSchedules: boolean;
}

/**
 * The most characters of one value, in a list and on the page of one job. Together with the limits below, they keep a page small enough
 * to be fetched each second.
 */
export const VALUE_LENGTH_MAX: Readonly<Record<"listed" | "alone", number>> = {
  listed: 10_000,
  alone: 1_000_000,
};

const FIRST_JOBS_MAX = 5;
const PAGE_JOBS_MAX = 50;
const SCHEDULES_MAX = 50;

/** The job states in the order in which the page shows them, failed jobs first. */
export const SHOWN_STATES: readonly JobState[] = ["failed", "active", "waiting", "delayed", "completed"];

/**
 * Parses the query string of a queue's status page.
 * @throws {@link HttpRefusal} for an unknown state, or a cursor without a state.
 */
export function queueQueryOf(query: URLSearchParams): Omit<QueueQuery, "shows"> {
  const state = JOB_STATES.find((each) => each === query.get("state"));
  if (state === undefined && (query.has("state") || query.has("cursor")))
    throw new HttpRefusal(400, `state must be one of ${JOB_STATES.join(", ")}`);
  return {
    name: query.get("queue") ?? "",
    state,
    cursor: query.get("cursor") ?? undefined,
    back: query.get("back") ?? undefined,
    job: query.get("job") ?? undefined,
  };
}

/** @throws {@link HttpRefusal} for an unknown queue or cursor. */
export async function viewQueue(readsOf: QueueSource["readsOf"], query: QueueQuery): Promise<QueueView> {
  const unknown = new HttpRefusal(404, "There is no such queue.");
  // Only a plain queue name is accepted: with other characters it could name a snapshot, or a dataset below the queue.
  if (!/^[a-z\d][\w.-]{0,199}$/i.test(query.name)) throw unknown;
  try {
    return await viewOf(await readsOf(`${QUEUES_DATASET}/${query.name}`), query);
  } catch (error) {
    if (hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN", "ERR_HOLDFAST_DATASET_DESTROYED")) throw unknown;
    if (hasCode(error, "ERR_HOLDFAST_CURSOR_INVALID"))
      throw new HttpRefusal(400, `The cursor must come from a list of ${query.state} jobs.`);
    throw error;
  }
}

async function viewOf(items: TextReads, query: QueueQuery): Promise<QueueView> {
  const { name, state, job, shows } = query;
  const nowMs = wallClockMs();
  const isOpen = shows === "counts";
  const [queue, pages, abandoned, schedules] = await Promise.all([
    readQueue(items, name, nowMs),
    isOpen ? [] : job === undefined ? readLists(items, query) : readJob(items, job),
    isOpen ? new Map<string, string>() : abandonedJobs(items, nowMs),
    !isOpen && (state ?? job) === undefined ? listSchedules(items, SCHEDULES_MAX + 1) : [],
  ]);
  return {
    ...query,
    timeMs: nowMs,
    queue,
    pages,
    longResults: shows === "data" ? await longResultsIn(items, pages) : new Set(),
    abandoned,
    schedules: schedules.slice(0, SCHEDULES_MAX),
    hasMoreSchedules: schedules.length > SCHEDULES_MAX,
  };
}

function readLists(items: TextReads, { state, cursor, shows }: QueueQuery): Promise<QueueView["pages"]> {
  const [states, limit] = state === undefined ? [SHOWN_STATES, FIRST_JOBS_MAX] : [[state], PAGE_JOBS_MAX];
  // Jobs whose retention has expired are still listed, just as they are still counted. Without a worker to delete them,
  // there could be millions to skip.
  const request = {
    cursor,
    limit,
    lengthMax: shows === "data" ? VALUE_LENGTH_MAX.listed : 0,
    isNewestFirst: true,
  };
  return Promise.all(
    states.map(async (each) => ({ state: each, ...(await listJobs(items, { ...request, state: each })) })),
  );
}

async function readJob(items: TextReads, id: string): Promise<QueueView["pages"]> {
  const job = id.length > ID_LENGTH_MAX ? undefined : await findJob(items, id);
  return job === undefined ? [] : [{ state: job.state, jobs: [job] }];
}

async function longResultsIn(items: TextReads, pages: QueueView["pages"]): Promise<ReadonlySet<string>> {
  const jobs = pages.find(({ state }) => state === "completed")?.jobs ?? [];
  const ids = jobs.filter(({ result }) => result === undefined).map(({ id }) => id);
  const texts = await items.getMany(ids.map(completedKey));
  return new Set(ids.filter((_, index) => parsed<Completion>(texts[index])?.resultLength !== undefined));
}
