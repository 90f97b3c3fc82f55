/* Waits for jobs as programs do: it watches the queue's events, and then asks where a job stands. One of the two must tell of its end. */
import {
  askQueue,
  type EventBatch,
  EVENTS_KEY,
  parsed,
  type StoredEvent,
} from "@holdfast/job-queue/internal";
import type { QueueRun } from "./queue-run.ts";

/** An outcome must be readable for this long. */
const OUTCOME_MS_MIN = 30_000;

/** The waiters of one watch. */
export class QueueFollower {
  readonly #run: QueueRun;
  /** For each job, the serial number at which it was found unfinished, and that of its end. */
  readonly #waits: Map<string, number> = new Map();
  readonly #ends: Map<string, number> = new Map();
  readonly #seen: Set<string> = new Set();
  #isWatching = false;

  constructor(run: QueueRun) {
    this.#run = run;
  }

  /** The jobs for which it still waits. */
  get awaited(): readonly string[] {
    if (!this.#isWatching) return [];
    return [...this.#waits].flatMap(([id, serial]) => ((this.#ends.get(id) ?? 0) > serial ? [] : id));
  }

  /** Runs until the watch fails. */
  async watch(): Promise<void> {
    const watcher = this.#run.items.as("text").watch({ prefix: EVENTS_KEY });
    await watcher.ready;
    this.#isWatching = true;
    let last: number | undefined;
    try {
      for await (const { value } of watcher) {
        const [serial, events] = parsed<EventBatch>(String(value));
        if (last !== undefined && serial !== last + 1)
          this.#run.court.complain(`the events ${serial} of the queue came after ${last}`);
        last = serial;
        for (const event of events) this.#see(serial, event);
      }
    } finally {
      this.#isWatching = false;
    }
  }

  /** Begins to wait for a kept job that was added after `sinceMs`, and is never removed. */
  async wait(id: string, sinceMs: number): Promise<void> {
    const { items, court, judge, count } = this.#run;
    if (!this.#isWatching) return;
    const { serial, jobs } = (await askQueue(items)("follow", [id])).reply;
    const event = jobs[0]?.event;
    if (event !== undefined) judge.told(event);
    if (event !== undefined && isEnd(event)) count("queue outcome found");
    else if (jobs[0]?.isKnown === true) this.#waits.set(id, serial);
    else if (court.hasTrueClocks() && court.nowMs() < sinceMs + OUTCOME_MS_MIN)
      court.complain(`a waiter found no trace of the job ${id}`);
  }

  #see(serial: number, event: StoredEvent): void {
    const { court, judge, count } = this.#run;
    judge.told(event);
    if (event.type !== "progress" && !isEnd(event)) return;
    const name = `${event.type === "progress" ? `the progress ${String(event.progress)}` : "the end"} of ${event.id}`;
    if (this.#seen.has(name)) court.complain(`a follower saw ${name} twice`);
    this.#seen.add(name);
    if (!isEnd(event)) return;
    this.#ends.set(event.id, serial);
    if (this.#waits.has(event.id)) count("queue outcome awaited");
  }
}

function isEnd({ type }: StoredEvent): boolean {
  return type === "completed" || type === "failed";
}
