/*
 * Reclaims the jobs of other workers: at once when their process has ended, and after their lease when it is only silent.
 *
 * Membership is no evidence here, because a busy process may be evicted and still live. Silence is measured by the polls of this process,
 * so a pause of the whole machine or of the database ends no lease, and clocks need not agree.
 */
import { onAbort, sleep } from "@holdfast/environment/internal";
import { dataKey, parsed, type Roster, rosterKey, type TakenJob } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import { Alarm } from "./alarm.ts";
import type { Announcer } from "./announcer.ts";
import { type Job, jobOf } from "./job.ts";
import type { JobValues } from "./job-values.ts";
import { RENEWALS_PER_LEASE } from "./lease.ts";
import type { Presence } from "./presence.ts";
import type { SpaceFallback } from "./space-fallback.ts";
import type { WorkedQueue } from "./worked-queue.ts";

/** The interval at which the processes of other workers are polled, while they have jobs. */
const LOOK_EVERY_MS = 200;

/** The number of times that another worker's roster is read within its lease. */
const READS_PER_LEASE = 20;

/** At most this much time between two polls counts as silence. A longer gap means that this process or the database was paused. */
const COUNTED_MS_MAX = 1000;

/** The dependencies of a {@link LeaseMonitor}. */
export interface MonitorParts {
  readonly queue: WorkedQueue;
  readonly values: JobValues;
  readonly announcer: Announcer;
  readonly fallback: SpaceFallback;
  readonly presence: Presence;
  readonly signal: AbortSignal;
}

/** The monitored state of another worker. */
interface Watched {
  roster: Roster | undefined;
  readAtMs: number;
  silentMs: number;
}

/** The part of one worker that watches the leases of the others. */
export class LeaseMonitor {
  readonly #parts: MonitorParts;
  readonly #alarm: Alarm = new Alarm();
  #others: Map<string, Watched> = new Map();
  #lookedAtMs = 0;

  constructor(parts: MonitorParts) {
    this.#parts = parts;
    onAbort(parts.signal, this.#alarm.ring);
  }

  /** Sets the workers to monitor: those that had jobs at the last step. */
  see(workers: readonly string[]): void {
    const known = this.#others;
    if (workers.length + known.size === 0) return;
    this.#others = new Map(
      workers.map((worker) => [
        worker,
        known.get(worker) ?? { roster: undefined, readAtMs: -Infinity, silentMs: 0 },
      ]),
    );
    this.#alarm.ring();
  }

  /** Waits for the next poll, and then reclaims the jobs of dead or silent workers. */
  async next(): Promise<void> {
    this.#alarm.reset();
    if (this.#others.size === 0) return await this.#alarm.wait(Infinity);
    await sleep(nodeClock, LOOK_EVERY_MS, this.#parts.signal);
    this.#alarm.reset();
    const { slowdown } = this.#parts.queue;
    const passedMs = Math.min(COUNTED_MS_MAX, nodeClock.now() - this.#lookedAtMs) / slowdown;
    this.#lookedAtMs = nodeClock.now();
    for (const other of this.#others.values()) other.silentMs += this.#counted(other, passedMs);
    await this.#read();
    for (const [worker, other] of Array.from(this.#others)) {
      const { roster } = other;
      const error = roster && (await this.#verdict(roster, other.silentMs));
      if (roster === undefined || error === undefined) continue;
      await this.#reclaim({ worker, beat: roster.beat, error });
      other.readAtMs = -Infinity;
    }
  }

  /** Reclaims a worker's jobs, and emits their events here, since that worker no longer can. */
  async #reclaim(request: {
    readonly worker: string;
    readonly beat: number;
    readonly error: string;
  }): Promise<void> {
    const { queue, fallback, announcer, signal } = this.#parts;
    const { reply } = await fallback.send([], ({ isFull }) =>
      queue.ask("reclaim", { ...request, isFull }, { signal }),
    );
    const outcome = { type: "crashed", reason: { error: request.error } } as const;
    for (const taken of reply) {
      const text = taken.text ?? (await queue.read([dataKey(taken.id)], signal))[0];
      announcer.finished({ taken, job: this.#jobOf(taken, text), outcome });
    }
  }

  /** Data that this process cannot decode must not cost the listeners an event. */
  #jobOf(taken: TakenJob, text: string | undefined): Job {
    const { values, announcer } = this.#parts;
    try {
      return jobOf(taken, { text, values });
    } catch (error) {
      // Decoding throws only Errors.
      announcer.error(error as Error);
      return jobOf(taken, { values });
    }
  }

  /**
   * The part of `passedMs` that counts as silence. A busy worker gets a whole lease per job, because its handlers may
   * block one after another within one iteration of the event loop.
   */
  #counted({ roster, silentMs }: Watched, passedMs: number): number {
    if (roster === undefined) return 0;
    const isLate = silentMs > roster.leaseMs / RENEWALS_PER_LEASE;
    return isLate && this.#parts.presence.isBusy(roster) ? passedMs / roster.keys.length : passedMs;
  }

  async #read(): Promise<void> {
    const { queue, signal } = this.#parts;
    const nowMs = nodeClock.now();
    const due = [...this.#others].filter(
      ([, { roster, readAtMs }]) => nowMs - readAtMs >= (roster?.leaseMs ?? 0) / READS_PER_LEASE,
    );
    if (due.length === 0) return;
    const texts = await queue.read(
      due.map(([worker]) => rosterKey(worker)),
      signal,
    );
    for (const [index, [worker, other]] of due.entries()) {
      const roster = parsed<Roster>(texts[index]);
      if (roster?.beat !== other.roster?.beat) other.silentMs = 0;
      Object.assign(other, { roster, readAtMs: nowMs });
      // If a step has reported the worker meanwhile, its roster may be newer than this read.
      if (roster === undefined && !this.#alarm.hasRung) this.#others.delete(worker);
    }
  }

  /** Why the worker loses its jobs; undefined if it keeps them. */
  async #verdict(roster: Roster, silentMs: number): Promise<string | undefined> {
    const { process, leaseMs } = roster;
    const name = `the process of the job's worker (${process.hostName}/${process.pid})`;
    if (await this.#parts.presence.isGone(roster)) return `${name} has ended`;
    if (this.#parts.presence.isOfOtherVolume(roster)) return `${name} works on the original of this database`;
    // One renewal interval is added, because the worker's pause may have begun just before a renewal was due.
    const isOver = silentMs > leaseMs + leaseMs / RENEWALS_PER_LEASE;
    return isOver ? `${name} was silent for more than ${leaseMs} ms` : undefined;
  }
}
