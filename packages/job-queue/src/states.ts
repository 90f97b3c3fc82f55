/* The small records that sum a queue up. Format 3 has them for the priority 0 only, and they are converted when they are read. */
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { type Gauge, HEAD_KEY, INDEX_KEY, LATER_KEY, parsed, TAIL_KEY, TICKS_KEY } from "./records.ts";
import type { Returned } from "./returned.ts";

/** A number for each priority that has one. */
export type ByPriority = Record<string, number>;

/** The state that workers change. */
export interface Head {
  /** The number of the first ready job that no worker has taken. It may have been removed. */
  readonly next: ByPriority;
  /** The ready jobs that were ever taken or removed. */
  goneCount: number;
  activeCount: number;
  doneCount: number;
  failedCount: number;
  /** The workers that have a claim. */
  workers: string[];
  /** In the order in which they start. */
  returned: Returned[];
  isPaused?: true | undefined;
  /** True if steps write their events. */
  isFollowed?: true | undefined;
  kept?: Kept | undefined;
  limits?: Limits | undefined;
}

/** The state of the jobs that are kept by a rule. */
export interface Kept {
  /** The completed jobs that are kept now. */
  completedCount: number;
  /** The jobs with a rule that have ever ended in each state. */
  readonly numbers: Record<"completed" | "failed", number>;
  /** No mark of that gauge has a lower key. */
  readonly from: { [Name in Gauge]?: string | undefined };
}

/** At most `max` jobs start within any `durationMs` milliseconds. */
export interface RateLimit {
  readonly max: number;
  readonly durationMs: number;
}

/** A rate limit, and the jobs that count against it. */
export interface Rate extends RateLimit {
  /** Oldest first. */
  starts: readonly (readonly [atMs: number, count: number])[];
  /** For each worker, the jobs that it has taken and not yet reported as begun. */
  readonly unbegun: Record<string, number>;
  /** For each of those workers, the time after which it begins none of them. A worker of an earlier release names none. */
  beginByMs?: Record<string, number | undefined>;
}

/** The limits on taking jobs. */
export interface Limits {
  readonly concurrency?: number | undefined;
  readonly rate?: Rate | undefined;
  /** The wait that a handler has asked for. */
  hold?: { readonly sinceMs: number; readonly untilMs: number } | undefined;
}

/** The state of the delayed jobs. */
export interface Later {
  /** Rises with each change, since the server does not validate a scan. */
  version: number;
  count: number;
  /** No delayed job of that priority has a lower key. */
  readonly from: Record<string, string>;
}

/** The state of the schedules. */
export interface Ticks {
  version: number;
  /** No schedule ticks before this time. Absent if there is none. */
  fromMs?: number | undefined;
  /** No schedule has a later `sinceMs`, except those that a review has yet to reach. Absent before format 5. */
  sinceMs?: number | undefined;
  /** The schedules from this key on may have their next tick from a clock that was ahead. */
  reviewFrom?: string | undefined;
}

/** Present once jobs get pointers. */
export interface Index {
  /** The tickets from this key on may still lack theirs. */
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

/** The states by their keys. */
interface AllStates {
  readonly head: Head;
  /** The number of the next job that becomes ready. */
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

/** The head in a value; that of a new queue if there is none. */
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

/** The same for the tail. */
export function tailOf(text: string | undefined): ByPriority {
  const tail = parsed<ByPriority | number>(text) ?? {};
  return typeof tail === "number" ? { 0: tail } : tail;
}

/** The same for the delayed jobs. */
export function laterOf(text: string | undefined): Later {
  const later = parsed<Later | { readonly count: number; readonly first?: string }>(text) ?? { count: 0 };
  if ("version" in later) return later;
  return { version: 0, count: later.count, from: later.first === undefined ? {} : { 0: later.first } };
}

/** True if the value of the index says that every job has its pointer. */
export function isWholeIndex(text: string | undefined): boolean {
  return text !== undefined && parsed<Index>(text).from === undefined;
}

/** The ready and the returned jobs. */
export function waitingCountOf({ goneCount, returned }: Head, tail: ByPriority): number {
  return Object.values(tail).reduce((sum, count) => sum + count, 0) - goneCount + returned.length;
}

/** The counts in the values of head, tail and later. */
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

/** The states within one run. Each is read when it is first needed, because a transaction conflicts with all who write what it has read. */
export class States {
  readonly #items: ProcedureItems;
  readonly #read: { -readonly [Name in keyof AllStates]?: AllStates[Name] } = {};
  readonly #changed: Set<keyof AllStates> = new Set();
  #hasPointers: boolean | undefined;

  constructor(items: ProcedureItems) {
    this.#items = items;
  }

  /** Reads states. Whoever changes one calls {@link States.changed}. */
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

  /** Makes all workers take a step, also those without room. */
  async wakeWorkers(): Promise<void> {
    await this.read("ticks");
    this.changed("ticks");
  }

  /** True if a job that begins to wait gets a pointer. A queue that never had a job has them from the start. */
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
      this.#items.put(KEYS[name], JSON.stringify(state));
    }
    this.#changed.clear();
  }
}
