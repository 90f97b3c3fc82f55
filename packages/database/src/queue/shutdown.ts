/*
 * Closes the workers and followers of a handle, while the handle still accepts calls. First the running jobs end. Then listeners and
 * followers get their outcomes.
 *
 * A handler may wait for a job that no worker will take any more. So after a grace period, only the waits for the handle's own running
 * jobs go on. A job whose handler fails then returns to its queue.
 */
import { type Cancel, onAbort } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import { ClosedError } from "@holdfast/volume";
import type { JobName } from "./job-errors.ts";
import { ListenerCalls } from "./listener-calls.ts";

/** The methods of a worker that the shutdown needs. */
export interface ClosingWorker {
  /** Closes the worker. When `signal` aborts, the worker returns its running jobs to the queue. */
  close(signal: AbortSignal): Promise<void>;
  hasJob(job: JobName): boolean;
}

/** The methods that the shutdown needs of a wait for a job, or of an event stream. */
export interface ClosingFollower {
  /** Absent for a stream of all jobs. */
  readonly job?: JobName;
  /** Resolves when the program has received all events so far. */
  catchUp(): Promise<void>;
  /** Ends the wait or the stream, because its handle is closing. */
  interrupt(): void;
}

/**
 * The grace period, applied once to waits for jobs and once to listeners. Both together fit into the 10 s after which a
 * container is killed.
 */
const GRACE_MS = 4000;

/** How long a cancelled `close` waits for the commit that returns the jobs. Without it, their lease has to run out. */
const GIVE_BACK_MS = 2000;

/** The shutdown of one handle. */
export class Shutdown {
  readonly listeners: ListenerCalls = new ListenerCalls();
  readonly #workers: Set<ClosingWorker> = new Set();
  readonly #followers: Set<ClosingFollower> = new Set();
  readonly #impatience: AbortController = new AbortController();
  #hasInterrupted = false;

  get isNeeded(): boolean {
    return this.#workers.size + this.#followers.size > 0 || !this.listeners.isIdle;
  }

  /** True once the shutdown has interrupted a wait for a job, which may be why a handler fails. */
  get hasInterrupted(): boolean {
    return this.#hasInterrupted;
  }

  addWorker(worker: ClosingWorker): Cancel {
    this.#workers.add(worker);
    return () => void this.#workers.delete(worker);
  }

  /**
   * @throws {@link ClosedError} once waits were interrupted. Otherwise each new wait would delay closing by another
   * grace period.
   */
  addFollower(follower: ClosingFollower): Cancel {
    if (this.#hasInterrupted) throw new ClosedError();
    this.#followers.add(follower);
    return () => void this.#followers.delete(follower);
  }

  /** Rejects if a worker cannot store its outcomes. */
  async run(): Promise<void> {
    // A handler or a listener may start another worker.
    do {
      const closings = this.#closeWorkers();
      while (!(await settleWithin(closings, GRACE_MS))) await this.#interruptOtherWaits();
      await Promise.all(closings);
      const readers = Array.from(this.#followers, (follower) => follower.catchUp());
      await settleWithin([this.listeners.ended(), ...readers], GRACE_MS, this.#impatience.signal);
    } while (this.#workers.size > 0);
    this.interruptAll();
  }

  /** Returns the running jobs to their queues. It never rejects: the workers report their errors. */
  async giveBack(): Promise<void> {
    this.#impatience.abort();
    await settleWithin(this.#closeWorkers(), GIVE_BACK_MS);
  }

  interruptAll(): void {
    this.#hasInterrupted = true;
    for (const follower of this.#followers) follower.interrupt();
  }

  #closeWorkers(): readonly Promise<void>[] {
    return Array.from(this.#workers, (worker) => worker.close(this.#impatience.signal));
  }

  async #interruptOtherWaits(): Promise<void> {
    const workers = [...this.#workers];
    const others = [...this.#followers].filter(
      ({ job }) => job !== undefined && !workers.some((worker) => worker.hasJob(job)),
    );
    // Delivers pending events first, because the awaited jobs may have just ended.
    await settleWithin(
      others.map((follower) => follower.catchUp()),
      GRACE_MS,
      this.#impatience.signal,
    );
    for (const follower of others) {
      this.#hasInterrupted ||= this.#followers.has(follower);
      follower.interrupt();
    }
  }
}

/** False if the time runs out first, or the signal aborts. */
function settleWithin(
  works: readonly Promise<void>[],
  limitMs: number,
  signal?: AbortSignal,
): Promise<boolean> {
  const done = Promise.withResolvers<boolean>();
  const giveUp = (): void => done.resolve(false);
  void Promise.allSettled(works).then(() => done.resolve(true));
  return done.promise
    .finally(nodeClock.at(nodeClock.now() + limitMs, giveUp))
    .finally(onAbort(signal, giveUp));
}
