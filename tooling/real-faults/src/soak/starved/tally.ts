/* Counts what the processes of one store tell in one phase. */
import type { Counters, Note, Setting } from "./orders.ts";

/** Milliseconds; absent if nothing was answered. */
export interface Spread {
  readonly medianMs: number | undefined;
  readonly p99Ms: number | undefined;
  readonly worstMs: number | undefined;
}

export interface Calls extends Spread {
  readonly count: number;
  readonly failed: number;
  readonly unanswered: number;
}

/** What one store did until the end of a phase's load. */
export interface Figures {
  readonly requests: Calls;
  readonly scripts: Calls;
  /** The distinct errors. */
  readonly errors: readonly string[];
  /** `missing` are jobs of answered requests that never ran. */
  readonly jobs: { readonly ran: number; readonly repeated: number; readonly missing: number };
  /** As the evicted have noticed them, and as servers have logged them. */
  readonly evictions: { readonly workers: number; readonly scripts: number; readonly logged: number };
  /** After the start. */
  readonly elections: { readonly handOvers: number; readonly others: number };
}

export interface Outcome extends Figures {
  /** Read after all processes have ended; absent if that failed. */
  readonly counters: Counters | undefined;
}

type NoteOf<Type> = Extract<Note, { readonly type: Type }>;

export class Tally {
  openedCount = 0;
  counters: Counters | undefined;
  #requestCount = 0;
  #scriptCount = 0;
  #failedScriptCount = 0;
  #jobRunCount = 0;
  readonly #answers = new Map<number, NoteOf<"answered">>();
  readonly #scriptsMs: number[] = [];
  readonly #errors: string[] = [];
  readonly #jobs = new Set<number>();
  readonly #lost: Setting["role"][] = [];
  readonly #evicted = new Set<string>();
  readonly #elections: NoteOf<"elected">[] = [];
  readonly #handOvers: NoteOf<"handed-over">[] = [];

  /** True if no request, script or job is left to wait for. */
  get isSettled(): boolean {
    const { requests, scripts, jobs } = this.figures({ openedMs: 0, startMs: 0 });
    return requests.unanswered + scripts.unanswered + jobs.missing === 0;
  }

  planRequests(count: number): void {
    this.#requestCount += count;
  }

  /** Returns what takes the script's time, or `undefined` if it has failed. */
  beginScript(): (tookMs: number | undefined) => void {
    this.#scriptCount += 1;
    return (tookMs) => {
      if (tookMs === undefined) this.#failedScriptCount += 1;
      else this.#scriptsMs.push(tookMs);
    };
  }

  hear(note: Note, role: Setting["role"]): void {
    switch (note.type) {
      case "opened":
        this.openedCount += 1;
        return;
      case "counted":
        this.counters = note.counters;
        return;
      case "job-ran":
        this.#jobRunCount += 1;
        return void this.#jobs.add(note.number);
      case "answered":
        return void this.#answers.set(note.number, note);
      case "failed":
        return void this.#errors.push(note.error);
      case "lost":
        return void this.#lost.push(role);
      case "evicted":
        return void this.#evicted.add(note.rid);
      case "elected":
        return void this.#elections.push(note);
      case "handed-over":
        return void this.#handOvers.push(note);
    }
  }

  /** Elections count from `openedMs` on, and latencies from `startMs` on. */
  figures({ openedMs, startMs }: Record<"openedMs" | "startMs", number>): Figures {
    const elections = this.#elections.filter(({ atMs }) => atMs >= openedMs);
    const measured = [...this.#answers.values()].filter(({ plannedMs }) => plannedMs >= startMs);
    const handOvers = elections.filter((election) => this.#isHandOver(election)).length;
    const lostBy = (role: Setting["role"]): number => this.#lost.filter((one) => one === role).length;
    return {
      requests: {
        ...endsOf({ count: this.#requestCount, failed: this.#errors.length }, this.#answers.size),
        ...spreadOf(measured.map(({ tookMs }) => tookMs)),
      },
      scripts: {
        ...endsOf({ count: this.#scriptCount, failed: this.#failedScriptCount }, this.#scriptsMs.length),
        ...spreadOf(this.#scriptsMs),
      },
      errors: [...new Set(this.#errors)],
      jobs: {
        ran: this.#jobs.size,
        repeated: this.#jobRunCount - this.#jobs.size,
        missing: [...this.#answers.keys()].filter((number) => !this.#jobs.has(number)).length,
      },
      evictions: { workers: lostBy("worker"), scripts: lostBy("script"), logged: this.#evicted.size },
      elections: { handOvers, others: elections.length - handOvers },
    };
  }

  /** True if the previous server has named the winner. */
  #isHandOver({ term, rid }: NoteOf<"elected">): boolean {
    const previous = Math.max(...this.#elections.map((one) => one.term).filter((one) => one < term));
    return this.#handOvers.some((one) => one.term === previous && one.successor === rid);
  }
}

function endsOf(
  { count, failed }: Pick<Calls, "count" | "failed">,
  answered: number,
): Omit<Calls, keyof Spread> {
  return { count, failed, unanswered: Math.max(0, count - failed - answered) };
}

function spreadOf(timesMs: readonly number[]): Spread {
  const sorted = timesMs.toSorted((a, b) => a - b);
  const at = (part: number): number | undefined => sorted[Math.ceil(part * sorted.length) - 1];
  return { medianMs: at(0.5), p99Ms: at(0.99), worstMs: at(1) };
}
