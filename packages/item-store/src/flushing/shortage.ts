/*
 * Retries a flush at growing intervals while the volume has no room for it.
 *
 * Nothing is lost meanwhile: reads find the items in the frozen memtable, and a replay finds them in the journal. Each waiter sets its own
 * limit. The revocation of a lock needs the flush and waits indefinitely. A transaction, `flush` and `close` fail after a number of
 * attempts.
 */
import { defer, doublingPause, type Clock, HoldfastError } from "@holdfast/environment/internal";

/** Pause after the first failure, in milliseconds; doubles with each up to {@link SHORTAGE_PAUSE_MS_MAX}. */
export const SHORTAGE_PAUSE_MS_MIN = 50;

/** Longest pause between two attempts, in milliseconds. */
export const SHORTAGE_PAUSE_MS_MAX = 1000;

/** The number of failed flush attempts that a transaction waits for. This gives a commit or a compaction time to free space. */
export const SHORTAGE_PATIENCE = 4;

/** Failures after which `flush` and `close` give up: from 1.5 to 5 seconds of pauses. */
export const FLUSH_FAILURES_MAX = 6;

/** Codes of the errors that go away when space is freed. */
const SHORTAGES: ReadonlySet<string> = new Set([
  "ERR_HOLDFAST_NO_SPACE",
  "ERR_HOLDFAST_SPACE_QUARANTINED",
  "ERR_HOLDFAST_SPACE_FRAGMENTED",
]);

/** True if freeing space would resolve the error. */
export function isShortOfSpace(error: unknown): boolean {
  return error instanceof HoldfastError && SHORTAGES.has(error.code);
}

interface Wait {
  failuresLeft: number;
  readonly done: PromiseWithResolvers<never>;
}

/** Tracks one store's shortage of space. */
export class Shortage {
  readonly #clock: Clock;
  readonly #check: () => void;
  readonly #waits: Set<Wait> = new Set();
  #failureCount = 0;
  #error: unknown;
  #wake: (() => void) | undefined;

  /** @param check - Throws if the store has ended. It is called before and after each pause. */
  constructor(clock: Clock, check: () => void) {
    this.#clock = clock;
    this.#check = check;
  }

  /** Repeats `task` while it fails for lack of space. Other errors are thrown. One task may run at a time. */
  async retry<T>(task: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const result = await task();
        this.#failureCount = 0;
        return result;
      } catch (error) {
        if (!isShortOfSpace(error)) throw error;
        this.#failed(error);
      }
      this.#check();
      await this.#pause();
      this.#check();
    }
  }

  /** Ends a pause: the next attempt begins at once. */
  retryNow(): void {
    this.#wake?.();
  }

  /** Settles like `flush`, or rejects with the last error once {@link retry} has failed `failuresMax` more times. */
  async awaitFlush(flush: Promise<void>, failuresMax: number): Promise<void> {
    const wait: Wait = { failuresLeft: failuresMax, done: Promise.withResolvers<never>() };
    this.#waits.add(wait);
    using _ = defer(() => this.#waits.delete(wait));
    await Promise.race([flush, wait.done.promise]);
  }

  /** Like {@link awaitFlush}, for transactions. After {@link SHORTAGE_PATIENCE} consecutive failures, they all fail immediately. */
  async awaitFlushBriefly(flush: Promise<void>): Promise<void> {
    if (this.#failureCount >= SHORTAGE_PATIENCE) throw this.#error;
    await this.awaitFlush(flush, SHORTAGE_PATIENCE - this.#failureCount);
  }

  #failed(error: unknown): void {
    this.#failureCount += 1;
    this.#error = error;
    for (const wait of this.#waits) {
      wait.failuresLeft -= 1;
      if (wait.failuresLeft === 0) wait.done.reject(error);
    }
  }

  async #pause(): Promise<void> {
    const woken = Promise.withResolvers<void>();
    const pauseMs = doublingPause(this.#failureCount, SHORTAGE_PAUSE_MS_MIN, SHORTAGE_PAUSE_MS_MAX);
    const cancelTimer = this.#clock.at(this.#clock.now() + pauseMs, () => woken.resolve());
    this.#wake = () => woken.resolve();
    await woken.promise;
    this.#wake = undefined;
    cancelTimer();
  }
}
