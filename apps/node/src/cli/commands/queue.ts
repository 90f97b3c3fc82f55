/* `holdfast queue`. */
import { wallClockMs } from "@holdfast/environment/real-time";
import type { TextReads } from "@holdfast/item-store/internal";
import {
  findJob,
  INDEX_KEY,
  isWholeIndex,
  JOB_STATES,
  type JobState,
  listJobs,
  listSchedules,
  QUEUES_DATASET,
  ID_LENGTH_MAX,
  type StoredJob,
  type StoredPage,
  summaryOf,
} from "@holdfast/job-queue/internal";
import { abandonedJobs, counted, limitTexts, readQueues, textOf } from "@holdfast/monitoring";
import { cancelJobs, changeQueue, pauseQueue, QUEUE_IDS_MAX, unscheduleQueue } from "@holdfast/remote";
import { NotFoundError, tableOr, UsageError } from "@holdfast/text";
import type { CommandAccess } from "@holdfast/volume-node";
import {
  jobDocument,
  jobLines,
  jobTable,
  scheduleDocument,
  scheduleTable,
  type ShownJob,
} from "../output/job-text.ts";
import { print, printWarning } from "../output/output.ts";
import { limitLines, QUEUE_HEAD, queueRow } from "../output/queue-text.ts";
import { sourceOfAccess } from "../reach/queue-source.ts";
import { type ReachOptions, withAccess, withReadAccess } from "../reach/reach.ts";

/** A queue of a volume. */
export interface QueueTarget<Name = string> {
  readonly url: string;
  readonly name: Name;
  readonly reach: ReachOptions;
}

/** Which jobs to list. */
export interface JobListing {
  readonly state: JobState | undefined;
  readonly cursor: string | undefined;
  readonly limit: number;
}

/** For each change, its past tense and the states of the jobs that it applies to. */
const CHANGES = {
  retry: { past: "retried", kind: "failed" },
  remove: { past: "removed", kind: "waiting, delayed, completed or failed" },
  cancel: { past: "cancelled", kind: "waiting, delayed, active or failed" },
} as const;

/** Which jobs to change. */
export interface JobChoice {
  readonly verb: keyof typeof CHANGES;
  readonly ids: readonly string[];
  /** All jobs in these states, in place of ids. */
  readonly states: readonly JobState[];
}

/** Lists all queues, or the jobs of one. */
export function runQueueList(
  { url, name, reach }: QueueTarget<string | undefined>,
  { state, cursor, limit }: JobListing,
): Promise<void> {
  if (name === undefined && state !== undefined) throw new UsageError("--state needs the name of a queue");
  if (state === undefined && cursor !== undefined) throw new UsageError("--cursor needs --state");
  return withReadAccess(url, reach, async (access) => {
    if (name === undefined) {
      const { queues, problems } = await readQueues(sourceOfAccess(access));
      for (const problem of problems) printWarning(reach.isJson, textOf(problem));
      const sorted = queues.toSorted((a, b) => (a.name < b.name ? -1 : 1));
      const lines = tableOr("no queues", QUEUE_HEAD, sorted.map(queueRow));
      return await print(reach.isJson, { queues: sorted }, [...lines, ...limitLines(sorted)]);
    }
    const items = await readsOf(access, name);
    const pages: (StoredPage & { readonly state: JobState })[] = [];
    for (const each of state === undefined ? JOB_STATES : [state])
      pages.push({
        state: each,
        ...(await listJobs(items, { state: each, cursor, limit, nowMs: wallClockMs() })),
      });
    const jobs = await withWorkers(
      items,
      pages.flatMap((page) => page.jobs),
    );
    const unfinished = pages.filter((page) => page.cursor !== undefined);
    const cursors = Object.fromEntries(unfinished.map((page) => [page.state, page.cursor]));
    const isOverview = state === undefined && !reach.isJson;
    const schedules = isOverview ? await listSchedules(items) : [];
    const summary = await summaryOf(items, wallClockMs());
    const limits = [...(summary.isPaused ? ["paused"] : []), ...limitTexts(summary)];
    await print(reach.isJson, { queue: name, jobs: jobs.map(jobDocument), cursors, limits: summary.limits }, [
      ...jobTable(jobs),
      ...unfinished.map((page) => `more jobs: --state ${page.state} --cursor ${page.cursor}`),
      ...(schedules.length === 0 ? [] : ["", ...scheduleTable(schedules)]),
      ...(limits.length === 0 ? [] : ["", `limits: ${limits.join(", ")}`]),
    ]);
  });
}

/** Shows one job. */
export function runQueueShow({ url, name, reach }: QueueTarget, id: string): Promise<void> {
  checkIds([id]);
  return withReadAccess(url, reach, async (access) => {
    const items = await readsOf(access, name);
    const found = (await findJob(items, id, wallClockMs())) ?? (await findUnindexed(items, id));
    const [job] = await withWorkers(items, found === undefined ? [] : [found]);
    if (job === undefined)
      throw new NotFoundError(
        `the queue "${name}" has no job ${JSON.stringify(id)}, or it is done and not kept`,
      );
    await print(reach.isJson, { queue: name, ...jobDocument(job) }, jobLines(job));
  });
}

/** Retries, removes or cancels jobs. It fails after the others if a job that was named is not there. */
export function runQueueChange(
  { url, name, reach }: QueueTarget,
  { verb, ids, states }: JobChoice,
): Promise<void> {
  const isByState = states.length > 0;
  if (isByState === ids.length > 0)
    throw new UsageError(
      `name the ids of jobs, or give --failed${verb === "remove" ? " or --completed" : ""}`,
    );
  checkIds(ids);
  return withAccess(url, reach, async (access) => {
    const items = await readsOf(access, name);
    const [changed, missing]: [string[], string[]] = [[], []];
    for await (const some of isByState ? idsIn(items, states) : portionsOf([...new Set(ids)])) {
      const request = { dataset: { name: datasetOf(name) }, ids: some };
      const { outcomes } = await (verb === "cancel"
        ? access.call(cancelJobs, request)
        : access.call(changeQueue, { ...request, isRemoval: verb === "remove" }));
      for (const [index, id] of some.entries()) (outcomes[index] === true ? changed : missing).push(id);
    }
    const { past, kind } = CHANGES[verb];
    await print(reach.isJson, { queue: name, [past]: changed }, [
      `${past} ${counted(changed.length, "job")}`,
    ]);
    if (isByState || missing.length === 0) return;
    throw new NotFoundError(
      `the queue "${name}" has no ${kind} job ${missing.map((id) => JSON.stringify(id)).join(", ")}`,
    );
  });
}

/** Pauses a queue, or resumes it. */
export function runQueuePause({ url, name, reach }: QueueTarget, isPaused: boolean): Promise<void> {
  return withAccess(url, reach, async (access) => {
    const summary = await summaryOf(await readsOf(access, name), wallClockMs());
    const staysHeld = !isPaused && summary.limits?.heldUntilMs !== undefined;
    await access.call(pauseQueue, { dataset: { name: datasetOf(name) }, isPaused });
    await print(reach.isJson, { queue: name, isPaused }, [
      `${isPaused ? "paused" : "resumed"} queue "${name}"`,
      ...(staysHeld ? [`it is still held: ${limitTexts(summary).join(", ")}`] : []),
    ]);
  });
}

/** Lists the schedules of a queue. */
export function runQueueSchedules({ url, name, reach }: QueueTarget): Promise<void> {
  return withReadAccess(url, reach, async (access) => {
    const schedules = await listSchedules(await readsOf(access, name));
    await print(
      reach.isJson,
      { queue: name, schedules: schedules.map(scheduleDocument) },
      scheduleTable(schedules),
    );
  });
}

/** Removes a schedule, and keeps the jobs that it has added. */
export function runQueueUnschedule({ url, name, reach }: QueueTarget, schedule: string): Promise<void> {
  return withAccess(url, reach, async (access) => {
    await readsOf(access, name);
    const request = { dataset: { name: datasetOf(name) }, name: schedule };
    // The name of a schedule is part of the ids of its jobs.
    if (!isPossibleId(schedule) || !(await access.call(unscheduleQueue, request)).isRemoved)
      throw new NotFoundError(
        `the queue "${name}" has no schedule ${JSON.stringify(schedule)}: "holdfast queue schedules" names them`,
      );
    await print(reach.isJson, { queue: name, unscheduled: schedule }, [
      `removed schedule ${JSON.stringify(schedule)}`,
    ]);
  });
}

async function withWorkers(items: TextReads, jobs: readonly StoredJob[]): Promise<readonly ShownJob[]> {
  if (!jobs.some(({ state }) => state === "active")) return jobs;
  const fates = await abandonedJobs(items, wallClockMs());
  return jobs.map((job) => (job.state === "active" ? { ...job, abandoned: fates.get(job.id) } : job));
}

function datasetOf(name: string): string {
  return `${QUEUES_DATASET}/${name}`;
}

async function readsOf(access: CommandAccess, name: string): Promise<TextReads> {
  if (!(await access.datasets()).includes(datasetOf(name)))
    throw new NotFoundError(
      `there is no queue ${JSON.stringify(name)}: "holdfast queue list" names the queues`,
    );
  return await sourceOfAccess(access).readsOf(datasetOf(name));
}

/** A command that only reads does not give a queue of format 3 its index. */
async function findUnindexed(items: TextReads, id: string): Promise<StoredJob | undefined> {
  if (isWholeIndex((await items.getMany([INDEX_KEY]))[0])) return undefined;
  for (const state of JOB_STATES)
    for await (const jobs of pagesOf(items, state)) {
      const job = jobs.find((each) => each.id === id);
      if (job !== undefined) return job;
    }
  return undefined;
}

/** @param lengthMax - Longer data and results are not read. */
async function* pagesOf(
  items: TextReads,
  state: JobState,
  lengthMax: number = Infinity,
): AsyncGenerator<readonly StoredJob[]> {
  let cursor: string | undefined;
  do {
    const page = await listJobs(items, {
      state,
      cursor,
      limit: QUEUE_IDS_MAX,
      lengthMax,
      nowMs: wallClockMs(),
    });
    ({ cursor } = page);
    yield page.jobs;
  } while (cursor !== undefined);
}

async function* idsIn(items: TextReads, states: readonly JobState[]): AsyncGenerator<readonly string[]> {
  for (const state of states)
    for await (const jobs of pagesOf(items, state, 0)) if (jobs.length > 0) yield jobs.map(({ id }) => id);
}

function* portionsOf(ids: readonly string[]): Generator<readonly string[]> {
  for (let from = 0; from < ids.length; from += QUEUE_IDS_MAX) yield ids.slice(from, from + QUEUE_IDS_MAX);
}

function isPossibleId(text: string): boolean {
  return text !== "" && text.length <= ID_LENGTH_MAX;
}

function checkIds(ids: readonly string[]): void {
  if (!ids.every(isPossibleId))
    throw new UsageError(`the id of a job must be text of 1 to ${ID_LENGTH_MAX} characters`);
}
