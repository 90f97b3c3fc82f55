/*
 * Judges the notes on the awaited queues. Each call of a handler is a *run* with a name of its own, which is also its result, its error
 * and its progress.
 *
 * A process that is stopped for longer than its lease loses its jobs, though their handlers go on later. Such runs count against no limit
 * from then on. Neither does the first run after a stop, because the stop may have come between the worker's check and the note.
 */
import { type AwaitedQueue, CONCURRENCY, KEEP_RULES, RATE_LIMIT } from "./awaited-queues.ts";

/** One line of the notes. An outcome is "completed RUN", "failed RUN", or the reason why a waiter got neither. */
export type OutcomeNote =
  | {
      readonly type: "run";
      readonly queue: AwaitedQueue;
      readonly id: string;
      readonly run: string;
      readonly pid: number;
      readonly atMs: number;
    }
  | { readonly type: "ran"; readonly run: string; readonly outcome?: string | undefined }
  | { readonly type: "waiting"; readonly waiter: string; readonly id: string; readonly pid: number }
  | { readonly type: "told"; readonly waiter?: string; readonly id: string; readonly outcome: string }
  | { readonly type: "progress"; readonly id: string; readonly run: string }
  | {
      readonly type: "stored";
      readonly queue: AwaitedQueue;
      readonly ids: readonly string[];
      readonly sizeBytes: number;
      readonly atMs: number;
    }
  | { readonly type: "disturbed"; readonly pid: number };

/** What a run came to. */
export interface OutcomeVerdict {
  readonly outcomesCount: number;
  readonly answersCount: number;
  readonly activeMax: number;
  readonly windowStartsMax: number;
  /** The greatest size of a queue's items in each half of the samples. */
  readonly storedBytes: readonly number[];
  readonly faults: readonly string[];
}

/** An outcome stays readable for 30 s, which is longer than the age of any rule here. The rest is for a queue that stands still. */
const TRACE_MS_MAX = 45_000;

/** The most that the items of one job take, and those of a queue without jobs. */
const JOB_BYTES_MAX = 4000;
const QUEUE_BYTES_MAX = 64_000;

type Note<Type> = Extract<OutcomeNote, { type: Type }>;

/** Takes the notes in their order. */
export class OutcomeJudge {
  readonly #runs: Map<string, Note<"run">> = new Map();
  readonly #active: Set<Note<"run">> = new Set();
  readonly #startsMs: number[] = [];
  readonly #lastStartsMs: Map<string, number> = new Map();
  /** The job of each outcome that a handler has produced. */
  readonly #produced: Map<string, string> = new Map();
  readonly #outcomes: Map<string, string> = new Map();
  readonly #waiters: Map<string, Note<"waiting">> = new Map();
  readonly #disturbed: Map<number, "now" | "lately"> = new Map();
  readonly #sizes: number[] = [];
  readonly #faults: string[] = [];
  #answersCount = 0;
  #activeMax = 0;

  take(note: OutcomeNote): void {
    switch (note.type) {
      case "run":
        return this.#run(note);
      case "ran":
        return this.#ran(note);
      case "waiting":
        return void this.#waiters.set(note.waiter, note);
      case "told":
        return this.#told(note);
      case "progress":
        if (this.#runs.get(note.run)?.id !== note.id)
          this.#faults.push(`${note.id} has the progress of another job`);
        return;
      case "stored":
        return this.#stored(note);
      case "disturbed":
        for (const run of this.#active) if (run.pid === note.pid) this.#active.delete(run);
        return void this.#disturbed.set(note.pid, this.#disturbed.get(note.pid) === "now" ? "lately" : "now");
    }
  }

  /** @param livePids - The processes that were never killed. */
  verdict(livePids: readonly number[]): OutcomeVerdict {
    const faults = [...this.#faults];
    for (const { id, pid } of this.#waiters.values())
      if (livePids.includes(pid)) faults.push(`a waiter for ${id} got no answer`);
    const startsMs = this.#startsMs.toSorted((a, b) => a - b);
    let [first, windowStartsMax] = [0, 0];
    for (const [index, atMs] of startsMs.entries()) {
      while (atMs - Number(startsMs[first]) >= RATE_LIMIT.durationMs) first += 1;
      const count = index - first + 1;
      windowStartsMax = Math.max(windowStartsMax, count);
      if (count > RATE_LIMIT.max) faults.push(`${count} jobs started in the window until ${atMs}`);
    }
    const half = this.#sizes.length >> 1;
    return {
      outcomesCount: this.#outcomes.size,
      answersCount: this.#answersCount,
      activeMax: this.#activeMax,
      windowStartsMax,
      storedBytes: [this.#sizes.slice(0, half), this.#sizes.slice(half)].map((sizes) =>
        sizes.reduce((a, b) => Math.max(a, b), 0),
      ),
      faults,
    };
  }

  #run(note: Note<"run">): void {
    const { queue, id, run, pid, atMs } = note;
    const disturbed = this.#disturbed.get(pid);
    this.#runs.set(run, note);
    this.#lastStartsMs.set(id, atMs);
    if (disturbed === "lately") this.#disturbed.delete(pid);
    if (disturbed !== undefined) return;
    if (this.#outcomes.has(id)) this.#faults.push(`${id} started after its outcome was told`);
    if (queue === "paced") return void this.#startsMs.push(atMs);
    const { size } = this.#active.add(note);
    this.#activeMax = Math.max(this.#activeMax, size);
    if (size > CONCURRENCY) this.#faults.push(`${size} jobs ran at once when ${id} started`);
  }

  #ran({ run, outcome }: Note<"ran">): void {
    const start = this.#runs.get(run);
    if (start === undefined) return void this.#faults.push(`the run ${run} never started`);
    this.#active.delete(start);
    if (outcome !== undefined) this.#produced.set(outcome, start.id);
  }

  #told({ waiter, id, outcome }: Note<"told">): void {
    const first = this.#outcomes.get(id) ?? outcome;
    if (waiter !== undefined) this.#answersCount += Number(this.#waiters.delete(waiter));
    this.#outcomes.set(id, first);
    if (this.#produced.get(outcome) !== id)
      this.#faults.push(`no handler of ${id} has the outcome "${outcome}"`);
    else if (first !== outcome) this.#faults.push(`${id} has two outcomes: "${first}" and "${outcome}"`);
  }

  /** The space is level if only recent jobs have items, and nothing else grows. */
  #stored({ queue, ids, sizeBytes, atMs }: Note<"stored">): void {
    const old = ids.filter(
      (id) => this.#outcomes.has(id) && atMs - (this.#lastStartsMs.get(id) ?? atMs) > TRACE_MS_MAX,
    );
    this.#sizes.push(sizeBytes);
    // A count keeps the last completed jobs and the last failed ones, however old they are.
    if (old.length > (queue === "narrow" ? 2 * KEEP_RULES.narrow.count : 0))
      this.#faults.push(`${queue} has items of ${old.length} jobs that ended long ago, such as ${old[0]}`);
    if (sizeBytes > QUEUE_BYTES_MAX + JOB_BYTES_MAX * ids.length)
      this.#faults.push(`${queue} takes ${sizeBytes} bytes for ${ids.length} jobs`);
  }
}
