/*
 * The state records, which hold a queue's counters and positions. Format 3 has them for the priority 0 only, and they
 * are converted when they are read.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import {
  type Gauge,
  HEAD_KEY,
  INDEX_KEY,
  type KeepRule,
  LATER_KEY,
  parsed,
  TAIL_KEY,
  TICKS_KEY,
} from "./records.ts";
import type { Returned } from "./returned.ts";

/** A map from priority to a number. */
export type ByPriority = Record<string, number>;

/** The state that workers change. */
export interface Head {
  /** For each priority, the sequence number of the first ready job that no worker has taken. That job may have been removed. */
  readonly next: ByPriority;
  /** The number of ready jobs that were ever taken or removed. */
  goneCount: number;
  activeCount: number;
  doneCount: number;
  failedCount: number;
  /** The workers that have a roster. */
  workers: string[];
  /** The jobs that were taken and now wait again, in the order in which they will start. */
  returned: Returned[];
  isPaused?: true | undefined;
  /** True once a program has subscribed to the queue. Steps record events only then. */
  isFollowed?: true | undefined;
  kept?: Kept | undefined;
  limits?: Limits | undefined;
  rules?: QueueRules | undefined;
}

/** The rules that workers have stored. They apply to the jobs that do not name their own. */
export interface QueueRules {
  readonly attempts?: number | undefined;
  readonly backoffMs?: number | undefined;
  readonly timeoutMs?: number | undefined;
  readonly keepIdMs?: number | undefined;
  readonly keepCompleted?: KeepRule | undefined;
  readonly keepFailed?: KeepRule | undefined;
}

/** The state of the jobs that are kept by a rule. */
export interface Kept {
  /** The number of completed jobs that are kept now. */
  completedCount: number;
  /** For each state, the number of jobs with a keep rule that have ever ended in it. */
  readonly numbers: Record<"completed" | "failed", number>;
  /** For each gauge, a lower bound for the keys of its expiry marks. */
  readonly from: { [Name in Gauge]?: string | undefined };
}

/** At most `max` jobs start within any `durationMs` milliseconds. */
export interface RateLimit {
  readonly max: number;
  readonly durationMs: number;
}

/** A rate limit, and the jobs that count against it. */
export interface Rate extends RateLimit {
  /** The times and counts of recent job starts, oldest first. */
  starts: readonly (readonly [atMs: number, count: number])[];
  /** For each worker, the jobs that it has taken and not yet reported as begun. */
  readonly unbegun: Record<string, number>;
  /** For each worker in `unbegun`, its deadline for beginning those jobs. Workers of earlier releases have no deadline. */
  beginByMs?: Record<string, number | undefined>;
}

/** The limits on taking jobs. */
export interface Limits {
  readonly concurrency?: number | undefined;
  readonly rate?: Rate | undefined;
  /** The pause of the whole queue that a handler has requested with a `RateLimitError`. */
  hold?: { readonly sinceMs: number; readonly untilMs: number } | undefined;
}

/** The state of the delayed jobs. */
export interface Later {
  /** Incremented by each change, so that concurrent transactions conflict here. The server detects no conflicts on scans. */
  version: number;
  count: number;
  /** For each priority, a lower bound for the keys of its delayed jobs. */
  readonly from: Record<string, string>;
}

/** The state of the schedules. */
export interface Ticks {
  version: number;
  /** No schedule ticks before this time. Absent if there is none. */
  fromMs?: number | undefined;
  /** An upper bound for the `sinceMs` of all schedules, except those from `reviewFrom` on. Absent before format 5. */
  sinceMs?: number | undefined;
  /**
   * The key at which the review continues. The remaining schedules may have computed their next tick from a clock that
   * was ahead.
   */
  reviewFrom?: string | undefined;
}

/** The state of the index by id. The record exists once indexing has begun. */
export interface Index {
  /** The tickets from this key on may not be indexed yet. Absent when the index is complete. */
  readonly from?: string | undefined;
}

/** The jobs of a queue by their state, at one moment. */
export interface JobCounts {
  readonly waiting: number;
  /** Jobs that were added with a delay or wait for a retry. They count as delayed until a worker takes them. */
  readonly delayed: number;
  readonly active: number;
  readonly failed: number;
  /** The number of jobs that were completed since the queue was created. */
  readonly done: number;
  /** The completed jobs that are kept now. Absent until a job with `keepCompleted` has completed. */
  readonly completed?: number;
}

/** All state records by name. */
interface AllStates {
  readonly head: Head;
  /** For each priority, the sequence number that the next ready job gets. */
  readonly tail: ByPriority;
  readonly later: Later;
  readonly ticks: Ticks;
}

const KEYS = { head: HEAD_KEY, tail: TAIL_KEY, later: LATER_KEY, ticks: TICKS_KEY } as const;

const READERS: { readonly [Name in keyof AllStates]: (text: string | undefined) => AllStates[Name] } = {
  head: headOf,
  tail: tailOf,
  later: laterOf,
  ticks: (text) => parsed<Ticks>(text) ?? { version: 0 },
};

/** Parses the head record. A missing record gives the head of a new queue. */
export function headOf(text: string | undefined): Head {
  const head = parsed<Head | (Omit<Head, "next" | "goneCount"> & { readonly next: number })>(text);
  if (head === undefined)
    return {
      next: {},
      goneCount: 0,
      activeCount: 0,
      doneCount: 0,
      failedCount: 0,
      workers: [],
      returned: [],
    };
  return "goneCount" in head ? head : { ...head, next: { 0: head.next }, goneCount: head.next };
}

/** Parses the tail record. A missing record gives an empty tail. */
export function tailOf(text: string | undefined): ByPriority {
  const tail = parsed<ByPriority | number>(text) ?? {};
  return typeof tail === "number" ? { 0: tail } : tail;
}

/** Parses the state record of the delayed jobs. A missing record gives an empty state. */
export function laterOf(text: string | undefined): Later {
  const later = parsed<Later | { readonly count: number; readonly first?: string }>(text) ?? { count: 0 };
  if ("version" in later) return later;
  return { version: 0, count: later.count, from: later.first === undefined ? {} : { 0: later.first } };
}

/** True if this stored {@link Index} record says that all jobs are indexed. */
export function isWholeIndex(text: string | undefined): boolean {
  return text !== undefined && parsed<Index>(text).from === undefined;
}

/** The number of waiting jobs: ready jobs plus returned jobs. */
export function waitingCountOf({ goneCount, returned }: Head, tail: ByPriority): number {
  return Object.values(tail).reduce((sum, count) => sum + count, 0) - goneCount + returned.length;
}

/** Computes the job counts from the stored records head, tail and later. */
export function countsOf([headText, tail, later]: readonly (string | undefined)[]): JobCounts {
  const head = headOf(headText);
  return {
    waiting: waitingCountOf(head, tailOf(tail)),
    delayed: laterOf(later).count,
    active: head.activeCount,
    failed: head.failedCount,
    done: head.doneCount,
    ...(head.kept !== undefined &&
      head.kept.numbers.completed > 0 && { completed: head.kept.completedCount }),
  };
}

/**
 * Caches the state records within one transaction. Each is read lazily, because reading a record makes the transaction
 * conflict with its writers.
 */
export class States {
  readonly #items: ProcedureItems;
  readonly #read: { -readonly [Name in keyof AllStates]?: AllStates[Name] } = {};
  readonly #changed: Set<keyof AllStates> = new Set();
  #hasPointers: boolean | undefined;

  constructor(items: ProcedureItems) {
    this.#items = items;
  }

  /** Reads state records. A caller that modifies one must call {@link States.changed}. */
  async read<Name extends keyof AllStates>(...names: readonly Name[]): Promise<Pick<AllStates, Name>> {
    const missing = names.filter((name) => this.#read[name] === undefined);
    const texts = missing.length === 0 ? [] : await this.#items.getMany(missing.map((name) => KEYS[name]));
    for (const [index, name] of missing.entries()) this.#read[name] ??= READERS[name](texts[index]);
    // All of these names were read just now.
    return this.#read as Pick<AllStates, Name>;
  }

  changed(...names: readonly (keyof AllStates)[]): void {
    for (const name of names) this.#changed.add(name);
  }

  /** Makes all workers take a step, including those with no free slot. */
  async wakeWorkers(): Promise<void> {
    await this.read("ticks");
    this.changed("ticks");
  }

  /** True if enqueued jobs must be added to the index by id. A new queue is indexed from its first job on. */
  async hasPointers(): Promise<boolean> {
    if (this.#hasPointers !== undefined) return this.#hasPointers;
    const [index] = await this.#items.getMany([INDEX_KEY]);
    const isNew =
      index === undefined &&
      (await this.#items.getMany([TAIL_KEY, LATER_KEY])).every((text) => text === undefined);
    if (isNew) this.#items.put(INDEX_KEY, "{}");
    return (this.#hasPointers = isNew || index !== undefined);
  }

  /** Writes the states that have changed. */
  save(): void {
    for (const name of this.#changed) {
      const state = this.#read[name];
      const versioned = name === "later" || name === "ticks" ? this.#read[name] : undefined;
      if (versioned !== undefined) versioned.version += 1;
      this.#items.put(KEYS[name], encodeJson(state));
    }
    this.#changed.clear();
  }
}
