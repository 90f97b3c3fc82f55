/*
 * A real queue beside the reference. Handlers wait until the program ends them, and both queues come to rest after each call. So the
 * reference can tell all that happens, except for which of two workers takes a job.
 */
import { setImmediate } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { expect } from "vitest";
import {
  type ActiveJob,
  type Database,
  DelayedError,
  type JobEvents,
  type Queue,
  type QueueWorker,
  RateLimitError,
  UnrecoverableError,
} from "../../../src/index.ts";
import { DELAY_MS, type Ending, type Entry, type Happening, ReferenceQueue } from "./reference-queue.ts";
import type { Site } from "./site.ts";

type NumberQueue = Queue<number, number>;

export interface Running {
  readonly job: ActiveJob<number>;
  readonly worker: QueueWorker<number, number>;
  readonly outcome: PromiseWithResolvers<number>;
}

/** What one observer has seen and should have seen since the last rest. */
export interface Log {
  readonly name: string;
  readonly seen: unknown[];
  readonly expected: unknown[];
}

/** Nearly all waits end within so many turns of the event loop, and need no timer. */
const QUICK_LOOKS = 100;

const FIELDS =
  "type id atMs attempt attempts data state priority dueAtMs progress result error isKept runsAgain isCancelled".split(
    " ",
  );

/** A job or an event as it is compared. */
export function shown(value: unknown): string {
  return JSON.stringify(value, FIELDS);
}

export class Comparison {
  readonly site: Site;
  readonly model: ReferenceQueue;
  /** With their concurrencies. */
  readonly workers: Map<Running["worker"], number> = new Map();
  readonly running: Set<Running> = new Set();
  /** The handles of the program, and one that goes on watching while those are closed. */
  handles: { readonly db: Database; readonly queue: NumberQueue; readonly observed: NumberQueue };
  readonly #logs: Log[] = [];
  readonly #events: Log = this.log("events");
  readonly #starts: Log = this.log("starts");
  readonly #heard: Log = this.log("listeners of workers");
  #observing: AbortController = new AbortController();

  private constructor(site: Site, handles: Comparison["handles"]) {
    this.site = site;
    this.handles = handles;
    this.model = new ReferenceQueue(site.nowMs());
  }

  static async begin(site: Site, name: string): Promise<Comparison> {
    const both = new Comparison(site, await handlesOf(site, name));
    await both.#observe();
    return both;
  }

  /** Aborts when the observers end. */
  get signal(): AbortSignal {
    return this.#observing.signal;
  }

  log(name: string): Log {
    const log = { name, seen: [], expected: [] };
    this.#logs.push(log);
    return log;
  }

  /** Logs a stream, and its error. */
  record(stream: JobEvents, { seen }: Log): Promise<void> {
    const { signal } = this;
    const read = async (): Promise<void> => {
      for await (const event of stream) seen.push(shown(event));
    };
    read().catch((error: unknown) => signal.aborted || seen.push(error));
    return stream.ready;
  }

  entryOf({ job: { id } }: Running): Entry {
    return this.model.get(id) ?? expect.unreachable(`the reference has no job ${id}`);
  }

  work(concurrency: number): void {
    const handler = (job: ActiveJob<number>): Promise<number> => {
      const outcome = Promise.withResolvers<number>();
      this.running.add({ job, worker, outcome });
      this.#starts.seen.push(shown(job));
      return outcome.promise;
    };
    const worker = this.handles.queue.work(handler, {
      concurrency,
      onError: (error) => this.#heard.seen.push(error),
    });
    for (const type of ["completed", "retried", "failed"] as const)
      worker.on(type, (...[{ id }]) => this.#heard.seen.push(`${type} ${id}`));
    this.workers.set(worker, concurrency);
  }

  end(running: Running, ending: Ending): void {
    const { job, outcome } = running;
    this.running.delete(running);
    this.model.end(this.entryOf(running), ending);
    this.model.trim();
    if (ending === "return") outcome.resolve(job.data);
    if (ending === "throw") outcome.reject(new Error(String(job.data)));
    if (ending === "fail") outcome.reject(new UnrecoverableError(String(job.data)));
    if (ending === "delay") outcome.reject(new DelayedError({ delayMs: DELAY_MS }));
    if (ending === "hold") outcome.reject(new RateLimitError({ delayMs: DELAY_MS }));
  }

  /** Waits until the handler of a cancelled job has been told. What it does then must not count. */
  async endCancelled(id: string): Promise<void> {
    for (const running of [...this.running].filter(({ job }) => job.id === id)) {
      this.running.delete(running);
      await becomes(() => running.job.signal.reason?.message, "the job was cancelled");
      running.outcome.resolve(running.job.data);
    }
  }

  /** The jobs of workers that are closing. */
  get orphans(): readonly Running[] {
    return [...this.running].filter(({ worker }) => !this.workers.has(worker));
  }

  /** Waits until the real queue has done what the reference does, and compares the two. */
  async rest(): Promise<void> {
    const {
      model,
      handles: { observed },
    } = this;
    model.placesCount = [...this.workers.values()].reduce((sum, count) => sum + count, this.orphans.length);
    model.work();
    await becomes(() => this.#logs.filter(({ seen, expected }) => seen.length < expected.length), []);
    // The events have the order in which two workers take their jobs.
    if (this.workers.size > 1)
      for (const starts of [this.#starts.seen, this.#starts.expected])
        starts.sort((one, other) => String(one).localeCompare(String(other)));
    for (const { name, seen, expected } of this.#logs)
      if (seen.length > 0) expect({ [name]: seen.splice(0) }).toEqual({ [name]: expected.splice(0) });
    if (model.schedule !== undefined)
      await becomes(async () => (await observed.schedules())[0]?.nextAtMs, model.schedule.nextAtMs);
    await becomes(() => observed.counts(), model.counts());
  }

  /** The program's database is closed. */
  async reopen(): Promise<void> {
    this.handles = await handlesOf(this.site, this.handles.queue.name);
  }

  /** The same, but the last handle closes too, and the server with it. */
  async restart(): Promise<void> {
    this.#observing.abort();
    await this.site.db.close();
    this.site.db = await this.site.open();
    await this.reopen();
    await this.#observe();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#observing.abort();
    const workers = [...this.workers.keys(), ...this.orphans.map(({ worker }) => worker)];
    await Promise.all(workers.map((worker) => worker.close({ signal: this.signal })));
    await this.handles.db.close();
  }

  #observe(): Promise<void> {
    this.#observing = new AbortController();
    this.model.listeners.clear();
    this.model.listeners.add((event) => this.#expect(event));
    return this.record(this.handles.observed.events({ signal: this.signal }), this.#events);
  }

  #expect(event: Happening): void {
    const { type, id, attempt } = event;
    this.#events.expected.push(shown(event));
    if (type === "active") this.#starts.expected.push(shown({ id, attempt, data: this.model.get(id)?.data }));
    if (["completed", "retried", "failed"].includes(type)) this.#heard.expected.push(`${type} ${id}`);
  }
}

/** Waits for a value. */
export async function becomes(read: () => unknown, expected: unknown): Promise<void> {
  for (let count = 0; count < QUICK_LOOKS; count += 1) {
    if (isDeepStrictEqual(await read(), expected)) return;
    await setImmediate();
  }
  await expect.poll(read, { interval: 1 }).toEqual(expected);
}

async function handlesOf(site: Site, name: string): Promise<Comparison["handles"]> {
  const db = await site.open();
  return { db, queue: await db.queue(name), observed: await site.db.queue(name) };
}
