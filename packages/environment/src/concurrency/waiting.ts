/* Waiting: deferred promises, sleeps and time limits on a `Clock`, and a mutex. */
import { defer } from "../runtime/defer.ts";
import { DONE, settling } from "./at-once.ts";
import { CancelledError } from "../errors/holdfast-error.ts";
import { onAbort } from "./on-abort.ts";
import type { Clock } from "../ports/ports.ts";

/** A promise with its `resolve` and `reject` functions. Published declarations use it, because `PromiseWithResolvers` needs a recent `lib`. */
export interface Deferred<T> {
  readonly promise: Promise<T>;
  resolve(value: T): void;
  reject(error: unknown): void;
}

/** The same as `Promise.withResolvers`. */
export function deferred<T>(): Deferred<T> {
  return Promise.withResolvers<T>();
}

/**
 * Resolves after `ms` milliseconds of `clock`.
 *
 * @throws {@link CancelledError} when `signal` aborts first.
 */
export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  const done = Promise.withResolvers<void>();
  if (signal?.aborted === true) {
    done.reject(new CancelledError("the wait", { cause: signal.reason }));
    return done.promise;
  }
  const cancelTimer = clock.at(clock.now() + ms, () => {
    unwatch();
    done.resolve();
  });
  const unwatch = onAbort(signal, () => {
    cancelTimer();
    done.reject(new CancelledError("the wait", { cause: signal?.reason }));
  });
  return done.promise;
}

/** Resolves with true when `work` has resolved, or with false after `ms` or when `signal` aborts. An error of `work` until then is passed on. */
export async function endsWithin(
  work: Promise<unknown>,
  {
    clock,
    ms,
    signal,
  }: { readonly clock: Clock; readonly ms: number; readonly signal?: AbortSignal | undefined },
): Promise<boolean> {
  const hasEnded = Promise.withResolvers<boolean>();
  const giveUp = (): void => hasEnded.resolve(false);
  using _timer = defer(ms === Infinity ? nothing : clock.at(clock.now() + ms, giveUp));
  using _watch = defer(onAbort(signal, giveUp));
  work.then(
    () => hasEnded.resolve(true),
    (error: unknown) => hasEnded.reject(error),
  );
  return await hasEnded.promise;
}

/** Runs tasks strictly one after another, in the order they were given. A failed task does not stop the next. */
export class Mutex {
  /** The end of the mutex's queue of tasks. It is the resolved promise {@link DONE} while no task runs or waits. */
  #tail: Promise<void> = DONE;
  /**
   * Set while {@link runNow} is calling a task. Most tasks end within that call, so the mutex is locked only if the
   * task turns out to be asynchronous, or another task arrives.
   */
  #calling: { end?: () => void } | undefined;

  run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#calling !== undefined) this.#calling.end ??= this.#hold();
    const result = this.#tail.then(task);
    const end = this.#hold();
    result.then(end, end);
    return result;
  }

  /** Like {@link run}, but a task that need not wait begins before the call returns. */
  runNow(task: () => Promise<void>): Promise<void> {
    if (this.#tail !== DONE || this.#calling !== undefined) return this.run(task);
    const calling: { end?: () => void } = {};
    this.#calling = calling;
    const result = settling(task);
    this.#calling = undefined;
    if (result === DONE) calling.end?.();
    else result.then((calling.end ??= this.#hold()), calling.end);
    return result;
  }

  /** Locks the mutex: later tasks wait until the returned function is called. */
  #hold(): () => void {
    const over = Promise.withResolvers<void>();
    this.#tail = over.promise;
    return () => {
      if (this.#tail === over.promise) this.#tail = DONE;
      over.resolve();
    };
  }
}

function nothing(): void {}
