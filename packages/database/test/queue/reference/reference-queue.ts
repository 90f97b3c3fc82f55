/* A queue as the manual describes it: plain lists in memory. It shares no code with the product. */
import type { JobCounts, JobState, KeepRule, QueueLimits, RateLimit } from "@holdfast/job-queue";
import type { JobOptions, ScheduleOptions } from "../../../src/index.ts";

/** How an attempt ends. */
export type Ending = "return" | "throw" | "fail" | "delay" | "hold" | "give back";

/** The fields of an event that are compared. */
export interface Happening {
  readonly type: string;
  readonly id: string;
  readonly runsAgain?: true | undefined;
  readonly [field: string]: unknown;
}

export interface Entry {
  readonly id: string;
  data: number;
  options: JobOptions;
  state: JobState;
  attempts: number;
  dueAtMs: number;
  /** When it has joined the waiting jobs; 0 if it was delayed. */
  turn: number;
  /** Why it waits again. */
  back?: "give back" | "hold" | undefined;
  next?: Entry | undefined;
  progress?: number | undefined;
  error?: string | undefined;
  result?: number | undefined;
  end?: { readonly atMs: number; readonly event: Happening; laterCount: number };
}

type Timed = ScheduleOptions<number> & { readonly everyMs: number; readonly data: number };

/** What handlers pass to `DelayedError` and `RateLimitError`. */
export const DELAY_MS = 2000;

export const SCHEDULE = "tick";

export class ReferenceQueue {
  nowMs: number;
  /** The concurrency of all workers that take jobs, and the active jobs of the other workers. */
  placesCount = 0;
  isPaused = false;
  concurrency: number | undefined;
  rateLimit: RateLimit | undefined;
  schedule: { options: Timed; nextAtMs: number; lastId?: string | undefined } | undefined;
  readonly jobs: Map<string, Entry> = new Map();
  readonly listeners: Set<(event: Happening) => void> = new Set();
  readonly #keptIds: Map<string, number> = new Map();
  readonly #departed: Map<string, Entry> = new Map();
  #startsMs: number[] = [];
  #heldUntilMs = 0;
  #turn = 0;
  #doneCount = 0;
  #hasKept = false;

  constructor(nowMs: number) {
    this.nowMs = nowMs;
  }

  get(id: string): Entry | undefined {
    const job = this.jobs.get(id);
    return job === undefined || this.#isTooOld(job) ? undefined : job;
  }

  list(state: JobState): Entry[] {
    return this.#all(state)
      .filter((job) => !this.#isTooOld(job))
      .sort(compare);
  }

  counts(): JobCounts {
    return {
      waiting: this.#all("waiting").length,
      delayed: this.#all("delayed").length,
      active: this.#all("active").length,
      failed: this.#all("failed").length,
      done: this.#doneCount,
      ...(this.#hasKept && { completed: this.#all("completed").length }),
    };
  }

  limits(): QueueLimits {
    const { concurrency, rateLimit } = this;
    return {
      ...(concurrency !== undefined && { concurrency }),
      ...(rateLimit !== undefined && { rateLimit }),
      ...(this.#heldUntilMs > this.nowMs && { heldUntilMs: this.#heldUntilMs }),
    };
  }

  /** The job that a waiter finds. */
  sight(id: string): Entry | undefined {
    const departed = this.#departed.get(id);
    return this.jobs.get(id) ?? (departed && this.#ageMsOf(departed) < 30_000 ? departed : undefined);
  }

  add(id: string, data: number, options: JobOptions, sinceMs: number = this.nowMs): boolean {
    const { delayMs = 0, replace = false, runAgain = false } = options;
    const state = delayMs > 0 ? "delayed" : "waiting";
    const job: Entry = { id, data, options, state, attempts: 0, dueAtMs: sinceMs + delayMs, turn: 0 };
    const stored = this.jobs.get(id);
    if (stored !== undefined && this.#isTooOld(stored)) this.#discard(stored);
    const former = this.jobs.get(id);
    const isTaken = former !== undefined || (this.#keptIds.get(id) ?? 0) > this.nowMs;
    if (isTaken && !replace && !runAgain) return false;
    if (former?.state === "active") {
      if (runAgain) former.next = job;
      return runAgain;
    }
    if (former !== undefined && former.end === undefined && !replace) {
      const keepCompleted =
        options.keepCompleted ?? former.next?.options.keepCompleted ?? former.options.keepCompleted;
      const keepFailed = options.keepFailed ?? former.next?.options.keepFailed ?? former.options.keepFailed;
      former.options = { ...former.options, attempts: options.attempts, keepCompleted, keepFailed };
      Object.assign(former, FRESH, { data });
      return false;
    }
    this.#keptIds.delete(id);
    this.#place(job, state, job.dueAtMs);
    return true;
  }

  remove(id: string): boolean {
    const job = this.get(id);
    if (job === undefined || job.state === "active") return false;
    this.#discard(job);
    this.#departed.delete(id);
    this.#tell({ type: "removed", id });
    return true;
  }

  cancel(id: string): boolean {
    const job = this.get(id);
    if (job === undefined || job.state === "completed") return false;
    const event = { type: "removed", id, isCancelled: true };
    this.#discard(job);
    this.#departed.set(id, { ...job, end: { atMs: this.nowMs, event, laterCount: 0 } });
    this.#tell(event);
    return true;
  }

  clean(state: JobState, olderThanMs: number): number {
    const jobs = this.#all(state)
      .filter((job) => this.#ageMsOf(job) >= olderThanMs)
      .sort(compare);
    const removed = jobs.filter(({ id }) => this.remove(id));
    for (const job of jobs) {
      this.#discard(job);
      this.#departed.delete(job.id);
    }
    return removed.length;
  }

  retry(id: string): boolean {
    const job = this.get(id);
    if (job?.state !== "failed") return false;
    Object.assign(job, FRESH);
    this.#place(job, "waiting", this.nowMs);
    return true;
  }

  promote(id: string): boolean {
    const job = this.get(id);
    if (job?.state !== "delayed") return false;
    if (job.dueAtMs > this.nowMs) this.#place(job, "waiting", this.nowMs);
    return true;
  }

  updateData(id: string, data: number): boolean {
    const job = this.get(id);
    if (job === undefined || job.state === "active" || job.state === "completed") return false;
    job.data = data;
    if (job.next !== undefined) job.next.data = data;
    return true;
  }

  removeRateLimit(): void {
    [this.rateLimit, this.#startsMs, this.#heldUntilMs] = [undefined, [], 0];
  }

  setSchedule(options: Timed): void {
    const former = this.schedule;
    const goesOn = former?.options.everyMs === options.everyMs;
    this.schedule = { ...former, options, nextAtMs: goesOn ? former.nextAtMs : this.#nextTickMs(options) };
    if (former !== undefined && !goesOn && former.nextAtMs <= this.nowMs) this.#tick(former.nextAtMs);
  }

  report(job: Entry, progress: number): void {
    job.progress = progress;
    this.#tell({ type: "progress", id: job.id, progress });
  }

  /** A handler returns or throws its data. */
  end(job: Entry, ending: Ending): void {
    const {
      id,
      options: { attempts = 3, backoffMs = 1000 },
    } = job;
    if (ending === "return") return this.#finish(job, undefined);
    if (ending === "fail" || (ending === "throw" && job.attempts >= attempts))
      return this.#finish(job, String(job.data));
    if (ending === "give back" && attempts === 1)
      return this.#finish(job, "its worker was closed during its only attempt");
    if (ending === "throw") {
      job.error = String(job.data);
      this.#place(job, "delayed", this.nowMs + backoffMs * 2 ** (job.attempts - 1));
      return this.#tell({ type: "retried", id, error: job.error });
    }
    const dueAtMs = this.nowMs + DELAY_MS;
    job.attempts -= 1;
    if (ending === "hold") this.#heldUntilMs = dueAtMs;
    if (ending === "delay") this.#place(job, "delayed", dueAtMs);
    else [job.state, job.back] = ["waiting", ending];
    this.#tell(ending === "give back" ? { type: "returned", id } : { type: "delayed", id, dueAtMs });
  }

  /** Does all that workers do by themselves. */
  work(): void {
    if (this.placesCount === 0) return;
    this.trim();
    if (this.isPaused) return;
    this.#start();
    const { schedule } = this;
    if (schedule === undefined) return;
    while (schedule.nextAtMs <= this.nowMs) {
      this.#tick(schedule.nextAtMs);
      if (this.nowMs - schedule.nextAtMs > 60_000) schedule.nextAtMs = this.#nextTickMs(schedule.options);
      else schedule.nextAtMs += schedule.options.everyMs;
    }
    this.#start();
  }

  /** Deletes the kept jobs whose stay is over. */
  trim(): void {
    for (const job of this.jobs.values()) {
      if (job.end === undefined) continue;
      if (!this.#isTooOld(job) && job.end.laterCount < (ruleOf(job)?.count ?? Infinity)) continue;
      this.#discard(job);
      this.#departed.set(job.id, job);
    }
  }

  #start(): void {
    while (this.#hasRoom()) {
      const [waiting] = this.list("waiting");
      const due = this.list("delayed").find(({ dueAtMs }) => dueAtMs <= this.nowMs);
      const job = waiting === undefined || (due !== undefined && precedes(due, waiting)) ? due : waiting;
      if (job === undefined) return;
      [job.state, job.back] = ["active", undefined];
      job.attempts += 1;
      if (this.rateLimit !== undefined) this.#startsMs.push(this.nowMs);
      this.#tell({ type: "active", id: job.id, attempt: job.attempts });
    }
  }

  #hasRoom(): boolean {
    const { max = Infinity, durationMs = 0 } = this.rateLimit ?? {};
    return (
      this.#all("active").length < Math.min(this.placesCount, this.concurrency ?? Infinity) &&
      this.#heldUntilMs <= this.nowMs &&
      this.#startsMs.filter((atMs) => this.nowMs - atMs <= durationMs).length < max
    );
  }

  #finish(job: Entry, error: string | undefined): void {
    const { id, next } = job;
    [job.state, job.error] = [error === undefined ? "completed" : "failed", error];
    const isKept = ruleOf(job) !== undefined;
    if (error === undefined) this.#doneCount += 1;
    if (error === undefined && isKept) job.result = job.data;
    const facts = error === undefined ? { isKept, result: job.result } : { error };
    const event: Happening = { type: job.state, id, ...facts, runsAgain: next && true };
    this.#tell(event);
    if (next !== undefined)
      return this.#place(next, next.state, next.state === "delayed" ? next.dueAtMs : this.nowMs);
    for (const { end } of this.#all(job.state)) if (isKept && end !== undefined) end.laterCount += 1;
    job.end = { atMs: this.nowMs, event, laterCount: 0 };
    this.#hasKept ||= isKept && error === undefined;
    if (isKept || error !== undefined) return;
    this.#discard(job);
    this.#departed.delete(id);
  }

  #tick(atMs: number): void {
    if (this.schedule === undefined) return;
    const { options, lastId = "" } = this.schedule;
    const last = this.jobs.get(lastId);
    if (options.skipIfUnfinished === true && last !== undefined && last.end === undefined) return;
    this.schedule.lastId = `${SCHEDULE}@${new Date(atMs).toISOString()}`;
    this.add(this.schedule.lastId, options.data, options, atMs);
  }

  #nextTickMs({ everyMs }: Timed): number {
    return this.nowMs - (this.nowMs % everyMs) + everyMs;
  }

  #place(job: Entry, state: JobState, dueAtMs: number): void {
    this.#turn += 1;
    this.jobs.set(job.id, Object.assign(job, { state, dueAtMs, turn: state === "waiting" ? this.#turn : 0 }));
  }

  #discard({ id, state, end, options: { keepIdMs = 0 } }: Entry): void {
    this.jobs.delete(id);
    if (state === "completed" && end !== undefined) this.#keptIds.set(id, end.atMs + keepIdMs);
  }

  #all(state: JobState): Entry[] {
    return [...this.jobs.values()].filter((job) => job.state === state);
  }

  #ageMsOf({ end }: Entry): number {
    return this.nowMs - (end?.atMs ?? Infinity);
  }

  #isTooOld(job: Entry): boolean {
    return this.#ageMsOf(job) >= (ruleOf(job)?.ageMs ?? Infinity);
  }

  #tell(event: Happening): void {
    for (const listener of this.listeners) listener({ ...event, atMs: this.nowMs });
  }
}

const FRESH = { attempts: 0, error: undefined, progress: undefined, next: undefined, end: undefined };

function ruleOf({ state, options }: Entry): KeepRule | undefined {
  const rule = state === "failed" ? options.keepFailed : options.keepCompleted;
  return typeof rule === "object" ? rule : undefined;
}

/** The order of two jobs in one state. */
function compare(one: Entry, other: Entry): number {
  const ranks = ranksOf(other);
  return (
    ranksOf(one)
      .map((rank, index) => rank - (ranks[index] ?? 0))
      .find(Boolean) ?? (one.id < other.id ? -1 : 1)
  );
}

function ranksOf({ state, back, dueAtMs, turn, options: { priority = 0 } }: Entry): readonly number[] {
  if (state === "delayed") return [-priority, dueAtMs];
  if (state !== "waiting") return [];
  return [back === "give back" ? 0 : 1, -priority, back === undefined ? Number.MAX_VALUE : dueAtMs, turn];
}

function precedes(due: Entry, waiting: Entry): boolean {
  if (waiting.back === "give back") return false;
  const lead = (due.options.priority ?? 0) - (waiting.options.priority ?? 0);
  return lead > 0 || (lead === 0 && waiting.back === undefined && due.dueAtMs <= waiting.dueAtMs);
}
