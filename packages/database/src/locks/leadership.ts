/*
 * One run of a leader's function. To stop it, its signal aborts first, and the lock is released when the function has ended. So the next
 * leader never overlaps with it. Only a function that waits for `close` itself, or overruns its time, loses the lock earlier.
 */
import { type Cancel, onAbort, warnProgrammer } from "@holdfast/environment/internal";
import { LockReleasedError } from "@holdfast/lock-protocol";
import { backgroundClock } from "@holdfast/platform-node/internal";
import { isCalledFrom } from "../calls/caller.ts";
import { noteThrownByProgram } from "../calls/call-errors.ts";
import type { DatabaseLock, Lead } from "./database-lock.ts";

/**
 * The time that a leader's function gets to end after its signal has aborted. It is below the 10 s after which a
 * container that was told to stop is killed.
 */
const WIND_DOWN_MS = 8000;

let lastNumber = 0;

/** One invocation of a leader's function, with its lock. */
export class Leadership {
  readonly #lock: DatabaseLock;
  readonly #stopping: AbortController = new AbortController();
  readonly #over: PromiseWithResolvers<void> = Promise.withResolvers();
  /** The unique name of a wrapper function, by which this leader is recognized in stack traces. */
  readonly #frame: string = `holdfast_leader_${(lastNumber += 1)}_`;
  #cancelTimer: Cancel | undefined;

  constructor(lock: DatabaseLock) {
    this.#lock = lock;
    onAbort(lock.signal, () => this.#stopping.abort(lock.signal.reason));
  }

  /** True until the leader is stopped, or the lock is released or lost. */
  get isLeading(): boolean {
    return this.#lock.isHeld && !this.#stopping.signal.aborted;
  }

  /** Runs the function, and then releases the lock. False if the leadership was lost or stopped before the function ended. */
  async run(lead: Lead): Promise<boolean> {
    const lock = this.#view();
    const frames = { [this.#frame]: async (): Promise<void> => void (await lead(lock)) };
    try {
      await frames[this.#frame]?.();
      return this.isLeading;
    } catch (error) {
      // An error after the leadership has ended is ignored, because work that uses the lock's signal is expected to
      // fail then.
      if (!this.isLeading) return false;
      noteThrownByProgram(error);
      throw error;
    } finally {
      await this.release();
    }
  }

  /** Aborts the function's signal, and resolves when the lock is released. */
  stop(): Promise<void> {
    const { name, token } = this.#lock;
    this.#cancelTimer ??= backgroundClock.at(backgroundClock.now() + WIND_DOWN_MS, () => {
      warnProgrammer(
        "leader.overdue",
        `the leader of ${JSON.stringify(name)} still runs ${WIND_DOWN_MS / 1000} s after its signal aborted, and loses its lock: end the function when lock.signal aborts`,
      );
      void this.release();
    });
    this.#stopping.abort(new LockReleasedError(name, BigInt(token)));
    return this.#over.promise;
  }

  /** Releases the lock without waiting for the function. */
  async release(): Promise<void> {
    this.#cancelTimer?.();
    this.#cancelTimer = () => {};
    await this.#lock.release();
    this.#over.resolve();
  }

  /** True if the current call comes from the leader's function, according to the async stack trace. */
  get isCaller(): boolean {
    return isCalledFrom(this.#frame);
  }

  /**
   * The lock as the leader's function sees it. Its signal also aborts when the function is told to stop, before the
   * real lock is released.
   */
  #view(): DatabaseLock {
    const [lock, { signal }] = [this.#lock, this.#stopping];
    const release = (): Promise<void> => lock.release();
    return {
      name: lock.name,
      mode: lock.mode,
      token: lock.token,
      get signal() {
        // Reading `isHeld` checks the lock's lease against the clock. So the signal is already aborted if the lease has
        // run out while the process was paused.
        void lock.isHeld;
        return signal;
      },
      get isHeld() {
        return lock.isHeld && !signal.aborted;
      },
      release,
      [Symbol.asyncDispose]: release,
    };
  }
}
