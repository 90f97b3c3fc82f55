/* The calls of a program. Each is made on both queues, and their answers are compared. A new call of a queue joins this list. */
import { HEAD_KEY, headOf, JOB_STATES } from "@holdfast/job-queue/internal";
import { expect } from "vitest";
import { JobFailedError, JobUnavailableError } from "../../../src/queue/job-errors.ts";
import type { Choices } from "./choices.ts";
import { becomes, type Comparison, type Running, shown } from "./comparison.ts";
import { type Entry, type Happening, SCHEDULE } from "./reference-queue.ts";

export type Call = (both: Comparison, choose: Choices) => Promise<void> | void;

/** Each with its weight. */
export const CALLS: readonly (readonly [number, Call])[] = [
  [8, add],
  [2, transaction],
  [12, endAttempt],
  [5, passTime],
  [3, work],
  [1, remove],
  [3, cancel],
  [1, clean],
  [2, retry],
  [2, promote],
  [3, updateData],
  [1, pause],
  [1, limitConcurrency],
  [1, limitRate],
  [1, schedule],
  [2, waitUntilFinished],
  [1, followJob],
  [1, get],
  [1, readAll],
  [2, closeWorker],
  [1, reopen],
];

/** Calls that are made together share a commit, so no job starts between them. */
async function add({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const calls = Array.from({ length: choose.of([1, 1, 3]) }, async () => {
    const [id, data, options] = [choose.id(), choose.value(), choose.options()];
    const isNew = model.add(id, data, options);
    expect(await queue.add(data, { ...options, id })).toEqual({ id, isNew });
  });
  await Promise.all(calls);
}

async function transaction({ handles: { db, queue }, model }: Comparison, choose: Choices): Promise<void> {
  const [id, data, options, removed] = [choose.id(), choose.value(), choose.options(), choose.id()];
  const answers = await db.transaction(async (all) => [
    (await all.in(queue).add(data, { ...options, id })).isNew,
    await all.in(queue).remove(removed),
  ]);
  expect(answers).toEqual([model.add(id, data, options), model.remove(removed)]);
}

async function remove({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const id = choose.id([...model.jobs.values()]);
  expect(await queue.remove(id)).toBe(model.remove(id));
}

async function cancel(both: Comparison, choose: Choices): Promise<void> {
  const { db, queue } = both.handles;
  const id = choose.id(choose.oneIn(2) ? both.model.list("active") : [...both.model.jobs.values()]);
  const isCancelled = both.model.cancel(id);
  const isWithin = choose.noted(choose.oneIn(3));
  expect(await (isWithin ? db.transaction((all) => all.in(queue).cancel(id)) : queue.cancel(id))).toBe(
    isCancelled,
  );
  await both.endCancelled(id);
}

async function clean({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const [state, olderThanMs] = choose.noted([
    choose.of(["completed", "failed"]),
    choose.of([0, 2000]),
  ] as const);
  expect(await queue.clean(state, { olderThanMs })).toBe(model.clean(state, olderThanMs));
}

async function retry({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const id = choose.id(model.list("failed"));
  expect(await queue.retry(id)).toBe(model.retry(id));
}

async function promote({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const id = choose.id(model.list("delayed"));
  expect(await queue.promote(id)).toBe(model.promote(id));
}

async function updateData({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const [id, data] = [choose.id([...model.list("delayed"), ...model.list("waiting")]), choose.value()];
  expect(await queue.updateData(id, data)).toBe(model.updateData(id, data));
}

function pause({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  model.isPaused = choose.noted(!model.isPaused && choose.oneIn(2));
  return model.isPaused ? queue.pause() : queue.resume();
}

function limitConcurrency({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const count = (model.concurrency = choose.noted(choose.of([undefined, 1, 2])));
  return count === undefined ? queue.removeGlobalConcurrency() : queue.setGlobalConcurrency(count);
}

function limitRate({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const max = choose.noted(choose.of([undefined, 1, 3]));
  if (max !== undefined) return queue.setGlobalRateLimit((model.rateLimit = { max, durationMs: 3000 }));
  model.removeRateLimit();
  return queue.removeGlobalRateLimit();
}

async function schedule({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const everyMs = choose.noted(choose.of([undefined, 10_000, 10_000, 20_000]));
  if (everyMs === undefined) {
    expect(await queue.unschedule(SCHEDULE)).toBe(model.schedule !== undefined);
    model.schedule = undefined;
    return;
  }
  // With the lowest priority, it does not matter whether a worker makes a missed tick before or after it takes other jobs.
  const options = {
    ...choose.rules(),
    everyMs,
    priority: -2,
    data: choose.value(),
    skipIfUnfinished: choose.noted(choose.oneIn(2)),
  };
  model.setSchedule(options);
  await queue.schedule(SCHEDULE, options);
}

/** The clock stops before and at each tick, because the order of a tick and a start in one moment is open. */
async function passTime(both: Comparison, choose: Choices): Promise<void> {
  const {
    model,
    site,
    handles: { db, queue },
  } = both;
  const endMs = model.nowMs + choose.noted(choose.of([1000, 1000, 2000, 2000, 4000, 10_000, 31_000]));
  while (model.nowMs < endMs) {
    if (model.rateLimit !== undefined) {
      // No call shows whether the workers have reported their starts.
      const records = await db.dataset(`queues/${queue.name}`, { encoding: "text" });
      await becomes(async () => headOf(await records.get(HEAD_KEY)).limits?.rate?.unbegun, {});
    }
    const tickMs = model.schedule?.nextAtMs ?? Infinity;
    model.nowMs = Math.min(...[tickMs - 100, tickMs, endMs].filter((atMs) => atMs > model.nowMs));
    site.moveTo(model.nowMs);
    if (model.nowMs < endMs) await both.rest();
  }
}

function work(both: Comparison, choose: Choices): void {
  if (both.workers.size < choose.of([1, 1, 2])) both.work(choose.noted(choose.of([1, 1, 3])));
}

async function endAttempt(both: Comparison, choose: Choices): Promise<void> {
  if (both.running.size > 0) return await endOne(both, choose, choose.of([...both.running]));
  // The program does what brings it closer to an attempt.
  const call: Call =
    both.workers.size === 0 ? work : both.model.isPaused ? pause : choose.of([add, passTime]);
  choose.noted(call.name);
  await call(both, choose);
}

async function endOne(both: Comparison, choose: Choices, running: Running): Promise<void> {
  const [{ job }, entry] = [running, both.entryOf(running)];
  const [, extra, ending] = choose.noted([
    job.id,
    choose.of(["", "", "updateData", "updateProgress"]),
    choose.of(["return", "return", "throw", "throw", "fail", "delay", "hold"]),
  ] as const);
  if (extra === "updateData") await job.updateData((entry.data = choose.value()));
  if (extra === "updateProgress") {
    both.model.report(entry, choose.value());
    void job.updateProgress(entry.progress);
  }
  both.end(running, ending);
}

async function closeWorker(both: Comparison, choose: Choices): Promise<void> {
  const [worker] = both.workers.keys();
  if (worker === undefined) return;
  both.workers.delete(worker);
  await close(both, choose, worker);
}

async function reopen(both: Comparison, choose: Choices): Promise<void> {
  // Two workers would give their jobs back in either order.
  if (both.workers.size > 1) await closeWorker(both, choose);
  both.workers.clear();
  await close(both, choose, both.handles.db);
  await (choose.noted(choose.oneIn(8)) ? both.restart() : both.reopen());
}

/** Ends some of the attempts during the close, and aborts its signal if any is left. */
async function close(
  both: Comparison,
  choose: Choices,
  target: Pick<Running["worker"], "close">,
): Promise<void> {
  const patience = new AbortController();
  const closed = Promise.allSettled([target.close({ signal: patience.signal })]);
  for (const running of both.orphans.filter(() => choose.oneIn(2))) {
    await endOne(both, choose, running);
    await both.rest();
  }
  const { orphans } = both;
  if (choose.noted(orphans.map(({ job }) => job.id)).length > 0) patience.abort();
  for (const running of orphans) both.end(running, "give back");
  const isCancelled = orphans.length > 0 && target === both.handles.db;
  expect(await closed).toMatchObject([
    isCancelled ? { reason: { code: "ERR_HOLDFAST_CANCELLED" } } : { status: "fulfilled" },
  ]);
  await both.rest();
  expect(orphans.filter(({ job }) => !job.signal.aborted)).toEqual([]);
}

function waitUntilFinished(both: Comparison, choose: Choices): void {
  const { model, signal } = both;
  const id = choose.id([...model.jobs.values()]);
  const [job, { seen, expected }] = [model.sight(id), both.log(`wait for ${id}`)];
  both.handles.observed.waitUntilFinished(id, { signal }).then(
    (result) => seen.push(result),
    (error: unknown) => signal.aborted || seen.push(causeOf(error)),
  );
  const settle = ({ result, error, isCancelled }: Partial<Happening>): unknown =>
    expected.push(result ?? error ?? (isCancelled === true ? "cancelled" : "unavailable"));
  if (job?.end !== undefined) settle(job.end.event);
  else if (job === undefined || (job.next ?? job).options.keepCompleted === undefined) settle({});
  else untilEnd(both, job, (event, isLast) => isLast && settle(event));
}

function causeOf(error: unknown): unknown {
  if (error instanceof JobFailedError && error.cause instanceof Error) return error.cause.message;
  if (!(error instanceof JobUnavailableError)) return error;
  return error.facts.reason === "cancelled" ? "cancelled" : "unavailable";
}

async function followJob(both: Comparison, choose: Choices): Promise<void> {
  const { model, signal } = both;
  const job = model.sight(choose.id([...model.jobs.values()]));
  if (job === undefined) return;
  const { id, end, progress } = job;
  const log = both.log(`events of ${id}`);
  if (end !== undefined) log.expected.push(shown({ ...end.event, atMs: end.atMs }));
  else if (progress !== undefined)
    log.expected.push(shown({ type: "progress", id, progress, atMs: model.nowMs }));
  if (end === undefined) untilEnd(both, job, (event) => log.expected.push(shown(event)));
  await both.record(both.handles.observed.events({ id, signal }), log);
}

/** A follower goes on to a further run only if that was added before the follower began. */
function untilEnd(
  { model }: Comparison,
  { id, next }: Entry,
  hear: (event: Happening, isLast: boolean) => unknown,
): void {
  let goesOn = next !== undefined;
  model.listeners.add(function listener(event) {
    if (event.id !== id) return;
    const isEnd = ["completed", "failed", "removed"].includes(event.type);
    const isLast = isEnd && !(goesOn && event.runsAgain === true);
    goesOn &&= !isEnd;
    if (isLast) model.listeners.delete(listener);
    hear(event, isLast);
  });
}

async function get({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  const id = choose.id();
  const job = model.get(id);
  expect(shown(await queue.get(id))).toBe(job && infoOf(job));
}

/** Compares all that the reading calls show. */
export async function readAll({ handles: { queue }, model }: Comparison, choose: Choices): Promise<void> {
  for (const state of JOB_STATES) {
    const jobs: string[] = [];
    let cursor: string | undefined;
    do {
      const page = await queue.list(state, { cursor, limit: choose.of([1, 100]) });
      for (const job of page.jobs) jobs.push(shown(job));
      ({ cursor } = page);
    } while (cursor !== undefined);
    expect(state === "active" ? jobs.sort() : jobs).toEqual(model.list(state).map(infoOf));
  }
  expect((await queue.failed()).map(({ id }) => id)).toEqual(model.list("failed").map(({ id }) => id));
  expect([await queue.isPaused(), await queue.limits()]).toEqual([model.isPaused, model.limits()]);
}

function infoOf(job: Entry): string {
  return shown({ ...job, priority: job.options.priority ?? 0 });
}
