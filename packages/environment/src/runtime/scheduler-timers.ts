/*
 * Timers for a process whose `node:timers` were faked before Holdfast was loaded.
 *
 * `node:test` keeps the originals to itself. But it fakes `scheduler.wait` of `node:timers/promises` on the object only, and the methods of
 * its class reach the event loop directly.
 */
import { type Aborter, makeAborter } from "./web-globals.ts";

/** A timer of Node.js, as far as Holdfast uses it. */
export interface Timer {
  /** Makes it keep the process alive, as it does at first. */
  ref(): Timer;
  /** Lets the process exit while it waits. */
  unref(): Timer;
  /** Begins its wait anew. */
  refresh(): Timer;
}

/** The functions of `node:timers`. */
export interface Timers {
  readonly setTimeout: (action: () => void, ms: number) => Timer;
  readonly setInterval: (action: () => void, ms: number) => Timer;
  readonly setImmediate: (action: () => void) => void;
  readonly clearTimeout: (timer: Timer | undefined) => void;
  readonly clearInterval: (timer: Timer | undefined) => void;
}

/** The `scheduler` of `node:timers/promises`. */
export interface Scheduler {
  readonly wait: (
    ms: number,
    options: { readonly signal: AbortSignal; readonly ref: boolean },
  ) => Promise<void>;
  yield(): Promise<void>;
}

/** The longest delay of a timer. */
const DELAY_MS_MAX = 2 ** 31 - 1;

/** Timers on the methods of a scheduler's class. What an action throws becomes an unhandled rejection. */
export function timersOn(scheduler: Scheduler): Timers {
  // In Node.js the methods are those of a class; other runtimes have a plain object.
  const methods = Reflect.getPrototypeOf(scheduler) as Partial<Scheduler>;
  const wait = (methods.wait ?? scheduler.wait).bind(scheduler);
  return {
    setTimeout: (action, ms) => new WaitingTimer(wait, { action, ms, repeats: false }),
    setInterval: (action, ms) => new WaitingTimer(wait, { action, ms, repeats: true }),
    setImmediate: (action) => void scheduler.yield().then(action),
    clearTimeout: clear,
    clearInterval: clear,
  };
}

interface Plan {
  readonly action: () => void;
  readonly ms: number;
  readonly repeats: boolean;
}

/** A wait cannot change whether it keeps the process alive, so a second one, which never ends, does that. */
class WaitingTimer implements Timer {
  readonly #wait: Scheduler["wait"];
  readonly #plan: Plan;
  #waiting: Aborter | undefined;
  #keeping: Aborter | undefined;
  #keepsAlive = true;
  #isCleared = false;

  constructor(wait: Scheduler["wait"], plan: Plan) {
    this.#wait = wait;
    this.#plan = plan;
    this.refresh();
  }

  ref(): Timer {
    this.#keepsAlive = true;
    return this.#keep();
  }

  unref(): Timer {
    this.#keepsAlive = false;
    return this.#keep();
  }

  refresh(): Timer {
    if (this.#isCleared) return this;
    this.#waiting?.abort(this);
    this.#waiting = this.#begin(this.#plan.ms, { ref: false }, () => this.#fire());
    return this.#keep();
  }

  clear(): void {
    this.#isCleared = true;
    this.#stop();
  }

  #fire(): void {
    if (this.#plan.repeats) this.refresh();
    else this.#stop();
    this.#plan.action();
  }

  #stop(): void {
    this.#waiting?.abort(this);
    this.#waiting = undefined;
    this.#keep();
  }

  #keep(): Timer {
    if (this.#keepsAlive && this.#waiting !== undefined) {
      this.#keeping ??= this.#begin(DELAY_MS_MAX, { ref: true }, () => {});
    } else {
      this.#keeping?.abort(this);
      this.#keeping = undefined;
    }
    return this;
  }

  #begin(ms: number, { ref }: { readonly ref: boolean }, done: () => void): Aborter {
    const aborter = makeAborter();
    const { signal } = aborter;
    void this.#wait(ms, { signal, ref }).then(
      () => signal.aborted || done(),
      (error: unknown) => {
        if (!signal.aborted) throw error;
      },
    );
    return aborter;
  }
}

function clear(timer: Timer | undefined): void {
  if (timer instanceof WaitingTimer) timer.clear();
}
