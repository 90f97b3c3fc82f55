/* The calls of random programs on a queue. Its model is one entry of the `Map`. Jobs run only within the call `work`. */
import * as fc from "fast-check";
import type { JobInfo, JobState } from "@holdfast/job-queue";
import type { ActiveJob } from "../../src/index.ts";
import type { Call } from "./call.ts";
import type { Handles } from "./world.ts";

/** The data of a job says what its handler does. */
const TASKS = ["return", "return too", "fail", "throw", "delay", "hold"] as const;

const IDS = ["a", "b", "c"];
const STATES = ["waiting", "delayed", "failed", "completed"] as const;
const DAY_MS = 86_400_000;
const RULES = { attempts: 1000, backoffMs: DAY_MS, keepCompleted: { ageMs: DAY_MS } };
const SCHEDULE = "user:42";

interface Entry {
  readonly id: string;
  readonly priority: number;
  state: JobState;
  data: unknown;
  attempts: number;
  progress?: unknown;
  error?: string | undefined;
  result?: unknown;
}

interface State {
  /** In the order in which they began to wait. */
  jobs: Entry[];
  isPaused: boolean;
  limits: { concurrency?: number | undefined; rateLimit?: object | undefined };
  schedules: unknown[];
}

type Make = (handles: Handles, options: { readonly signal: AbortSignal | undefined }) => Promise<unknown>;

const EMPTY: State = { jobs: [], isPaused: false, limits: {}, schedules: [] };
const FRESH = { attempts: 0, progress: undefined, error: undefined };

const anyId = fc.constantFrom("a", ...IDS);
const anyTask = fc.constantFrom(...TASKS);

/** Calls that show all that the queue holds. */
export const QUEUE_READS: readonly Call[] = [
  ...STATES.map((state) =>
    read(
      `list(${state})`,
      async ({ queue }, options) => {
        const jobs = (await queue.list(state, options)).jobs.map(shown);
        // Their order depends on the clock.
        return state === "delayed" ? jobs.toSorted() : jobs;
      },
      (model) => jobsIn(model, state).map(shown),
    ),
  ),
  read(
    "failed()",
    async ({ queue }, options) => (await queue.failed(options)).map(({ id, data }) => [id, data]),
    (model) => jobsIn(model, "failed").map(({ id, data }) => [id, data]),
  ),
  read(
    "counts()",
    ({ queue }, options) => queue.counts(options).then((counts) => STATES.map((state) => counts[state] ?? 0)),
    (model) => STATES.map((state) => jobsIn(model, state).length),
  ),
  read(
    "isPaused()",
    ({ queue }, options) => queue.isPaused(options),
    ({ isPaused }) => isPaused,
  ),
  read(
    "limits()",
    ({ queue }, options) => queue.limits(options),
    ({ limits }) => limits,
  ),
  read(
    "schedules()",
    async ({ queue }, options) =>
      (await queue.schedules(options)).map(({ data, skipIfUnfinished = false }) => [data, skipIfUnfinished]),
    ({ schedules }) => schedules,
  ),
];

const RESETS: readonly Call[] = [
  write(
    "resume()",
    ({ queue }, options) => queue.resume(options),
    (model) => void (model.isPaused = false),
  ),
  write(
    "removeGlobalConcurrency()",
    ({ queue }, options) => queue.removeGlobalConcurrency(options),
    ({ limits }) => void (limits.concurrency = undefined),
  ),
  write(
    "removeGlobalRateLimit()",
    ({ queue }, options) => queue.removeGlobalRateLimit(options),
    ({ limits }) => void (limits.rateLimit = undefined),
  ),
  write(
    "unschedule()",
    ({ queue }, options) => queue.unschedule(SCHEDULE, options),
    ({ schedules }) => schedules.splice(0).length > 0,
  ),
];

const SETTINGS: readonly Call[] = [
  write(
    "pause()",
    ({ queue }, options) => queue.pause(options),
    (model) => void (model.isPaused = true),
  ),
  ...[1, 2].flatMap((count) => [
    write(
      `setGlobalConcurrency(${count})`,
      ({ queue }, options) => queue.setGlobalConcurrency(count, options),
      ({ limits }) => void (limits.concurrency = count),
    ),
    write(
      `setGlobalRateLimit(${count})`,
      ({ queue }, options) => queue.setGlobalRateLimit({ max: count, durationMs: 5 }, options),
      ({ limits }) => void (limits.rateLimit = { max: count, durationMs: 5 }),
    ),
    write(
      `schedule(${count})`,
      ({ queue }, options) =>
        queue.schedule(SCHEDULE, {
          cron: "0 0 29 2 *",
          data: count,
          skipIfUnfinished: count === 2,
          ...options,
        }),
      (model) => void (model.schedules = [[count, count === 2]]),
    ),
  ]),
];

/** One call, which takes effect as a whole or not at all. */
export function singleQueueCall(): fc.Arbitrary<Call> {
  return fc.oneof(
    { weight: 6, arbitrary: add() },
    { weight: 3, arbitrary: anyId.map(get) },
    { weight: 5, arbitrary: fc.constantFrom(...QUEUE_READS) },
    { weight: 4, arbitrary: fc.constantFrom(...RESETS, ...SETTINGS) },
    anyId.map(remove),
    anyId.map(cancel),
    fc.constantFrom(clean("completed"), clean("failed")),
    anyId.map((id) => requeue("retry", id)),
    anyId.map((id) => requeue("promote", id)),
    fc.tuple(anyId, anyTask).map(([id, task]) => updateData(id, task)),
  );
}

/** Also workers, waiters and streams. They need several calls, so the volume must have room for all. */
export function anyQueueCall(): fc.Arbitrary<Call> {
  return fc.oneof(
    { weight: 24, arbitrary: singleQueueCall() },
    { weight: 2, arbitrary: fc.constant(work()) },
    anyId.map(waitAndRemove),
    anyId.map(followAndRemove),
  );
}

/** Makes the queue as new. */
export function clearQueue(handles: Handles): Promise<unknown> {
  return Promise.all(
    [...IDS.map(remove), ...RESETS].map((call) => call.make(handles, { signal: undefined, tag: "" })),
  );
}

function write(text: string, make: Make, apply: (model: State) => unknown): Call {
  return {
    part: "queue",
    isWrite: true,
    isCancellable: true,
    make: (handles, { signal }) => make(handles, { signal }),
    apply(model) {
      const state: State = JSON.parse(model.get("state") ?? JSON.stringify(EMPTY));
      const result = apply(state);
      model.set("state", JSON.stringify(state));
      return result;
    },
    toString: () => `queue.${text}`,
  };
}

function read(...parts: Parameters<typeof write>): Call {
  return { ...write(...parts), isWrite: false };
}

function several(...parts: Parameters<typeof write>): Call {
  return { ...write(...parts), isCancellable: false };
}

function add(): fc.Arbitrary<Call> {
  const wishes = fc.record({
    id: anyId,
    priority: fc.constantFrom(0, 1),
    delayMs: fc.constantFrom(0, 0, DAY_MS),
    replace: fc.constantFrom(false, false, true),
    runAgain: fc.constantFrom(false, false, true),
  });
  return fc.tuple(anyTask, wishes).map(([data, wish]) =>
    write(
      `add(${data}, ${JSON.stringify(wish)})`,
      async ({ queue }, options) => (await queue.add(data, { ...RULES, ...wish, ...options })).isNew,
      (model) => {
        const { id, priority, delayMs, replace, runAgain } = wish;
        const former = jobOf(model, id);
        if (former !== undefined && !replace && !(runAgain && hasEnded(former))) {
          if (runAgain) Object.assign(former, FRESH, { data });
          return false;
        }
        takeOut(model, id);
        model.jobs.push({ id, priority, data, state: delayMs === 0 ? "waiting" : "delayed", ...FRESH });
        return true;
      },
    ),
  );
}

function get(id: string): Call {
  return read(
    `get(${id})`,
    ({ queue }, options) => queue.get(id, options).then(shown),
    (model) => shown(jobOf(model, id)),
  );
}

function remove(id: string): Call {
  return write(
    `remove(${id})`,
    ({ queue }, options) => queue.remove(id, options),
    (model) => takeOut(model, id) !== undefined,
  );
}

function cancel(id: string): Call {
  return write(
    `cancel(${id})`,
    ({ queue }, options) => queue.cancel(id, options),
    (model) => jobOf(model, id)?.state !== "completed" && takeOut(model, id) !== undefined,
  );
}

function clean(state: "completed" | "failed"): Call {
  return write(
    `clean(${state})`,
    ({ queue }, options) => queue.clean(state, options),
    (model) => jobsIn(model, state).map(({ id }) => takeOut(model, id)).length,
  );
}

function requeue(verb: "retry" | "promote", id: string): Call {
  return write(
    `${verb}(${id})`,
    ({ queue }, options) => queue[verb](id, options),
    (model) => {
      const job = jobOf(model, id);
      if (job?.state !== (verb === "retry" ? "failed" : "delayed")) return false;
      takeOut(model, id);
      model.jobs.push({ ...job, ...(verb === "retry" && FRESH), state: "waiting" });
      return true;
    },
  );
}

function updateData(id: string, data: string): Call {
  return write(
    `updateData(${id}, ${data})`,
    ({ queue }, options) => queue.updateData(id, data, options),
    (model) => {
      const job = jobOf(model, id);
      if (job === undefined || job.state === "completed") return false;
      job.data = data;
      return true;
    },
  );
}

/** The removal ends the wait for a job that has not ended. */
function waitAndRemove(id: string): Call {
  return several(
    `waitUntilFinished(${id}), remove(${id})`,
    ({ queue }) =>
      Promise.all([
        // A queue remembers a cancel for a while, also one of an earlier program.
        queue
          .waitUntilFinished(id)
          .catch((error) => (causeOf(error) === "cancelled" ? "unknown" : causeOf(error))),
        queue.remove(id),
      ]),
    (model) => {
      const job = takeOut(model, id);
      if (job === undefined) return ["unknown", false];
      return [hasEnded(job) ? (job.result ?? job.error) : "removed", true];
    },
  );
}

/** The stream of the whole queue must begin with the removal, and with no earlier event. */
function followAndRemove(id: string): Call {
  return several(
    `events(${id}), events(), remove(${id})`,
    async ({ queue }) => {
      const [own, all] = [queue.events({ id }), queue.events()];
      try {
        const [seen, isRemoved] = await Promise.all([
          eventsIn(own, Infinity).catch(causeOf),
          queue.remove(id),
        ]);
        if (isRemoved) return [seen, await eventsIn(all, 1)];
        // A handle remembers the ids that it has added, also in earlier programs, and reports such an absent job as missed. A queue
        // reports one that was cancelled as removed.
        return [`missed ${id}`, `removed ${id}`].includes(String(seen)) ? "unknown" : seen;
      } finally {
        all.close();
      }
    },
    (model) => {
      const [job, removed] = [takeOut(model, id), `removed ${id}`];
      if (job === undefined) return "unknown";
      if (hasEnded(job)) return [[`${job.state} ${id}`], [removed]];
      return [job.progress === undefined ? [removed] : [`progress ${id}`, removed], [removed]];
    },
  );
}

/** Runs the waiting jobs, and waits for those that will end. It gives the order of their first starts, and the outcomes. */
function work(): Call {
  const call = several(
    "resume(), work()",
    async ({ queue, holdfast }) => {
      await queue.resume();
      const { jobs } = await queue.list("waiting");
      const ending = jobs.filter(({ data }) => data !== "throw" && data !== "delay");
      const outcomes = Promise.all(ending.map(({ id }) => queue.waitUntilFinished(id).catch(causeOf)));
      const started = new Set<string>();
      if (jobs.length > 0)
        await new Promise((ended) => {
          const worker = queue.work((job) => {
            if (started.add(job.id).size === jobs.length) ended(outcomes.finally(() => worker.close()));
            return handle(job, holdfast);
          });
          // Without a listener, a failure is a warning.
          worker.on("failed", () => {});
        });
      return [[...started], await outcomes];
    },
    (model) => {
      model.isPaused = false;
      const jobs = jobsIn(model, "waiting").map((job) => Object.assign(job, afterRun(job)));
      return [jobs.map(({ id }) => id), jobs.filter(hasEnded).map(({ result, error }) => result ?? error)];
    },
  );
  return { ...call, isAwaited: true };
}

async function handle(
  job: ActiveJob,
  { DelayedError, RateLimitError, UnrecoverableError }: Handles["holdfast"],
): Promise<string> {
  const { id, data } = job;
  await job.updateProgress(data);
  if (data === "fail") throw new UnrecoverableError(`${id} failed`);
  if (data === "throw") throw new Error(`${id} threw`);
  if (data !== "delay" && data !== "hold") return `${id} did ${String(data)}`;
  await job.updateData("return");
  throw data === "delay" ? new DelayedError({ delayMs: DAY_MS }) : new RateLimitError({ delayMs: 1 });
}

function afterRun(job: Entry): Partial<Entry> {
  const [{ id, data }, attempts] = [job, job.attempts + 1];
  if (data === "hold") return afterRun({ ...job, data: "return" });
  if (data === "delay") return { state: "delayed", progress: data, data: "return" };
  if (data === "fail") return { state: "failed", progress: data, attempts, error: `${id} failed` };
  if (data === "throw") return { state: "delayed", progress: data, attempts, error: `${id} threw` };
  return {
    state: "completed",
    progress: data,
    data,
    attempts,
    error: undefined,
    result: `${id} did ${String(data)}`,
  };
}

async function eventsIn(
  events: AsyncIterable<{ type: string; id: string }>,
  count: number,
): Promise<string[]> {
  const seen: string[] = [];
  for await (const { type, id } of events) if (seen.push(`${type} ${id}`) === count) break;
  return seen;
}

function causeOf(error: Error & { code?: string; facts: Record<string, unknown> }): unknown {
  if (error.code === "ERR_HOLDFAST_JOB_FAILED") return error.facts["error"];
  if (error.code === "ERR_HOLDFAST_JOB_UNAVAILABLE") return error.facts["reason"];
  throw error;
}

function shown(job: Entry | JobInfo | undefined): string {
  if (job === undefined) return "none";
  return JSON.stringify(job, ["id", "state", "data", "priority", "attempts", "progress", "error", "result"]);
}

function hasEnded({ state }: Entry): boolean {
  return state === "completed" || state === "failed";
}

function jobOf({ jobs }: State, id: string): Entry | undefined {
  return jobs.find((job) => job.id === id);
}

function jobsIn({ jobs }: State, state: JobState): readonly Entry[] {
  return jobs
    .filter((job) => job.state === state)
    .sort((a, b) => (state === "waiting" ? b.priority - a.priority : a.id.localeCompare(b.id)));
}

function takeOut(model: State, id: string): Entry | undefined {
  const job = jobOf(model, id);
  model.jobs = model.jobs.filter((other) => other !== job);
  return job;
}
