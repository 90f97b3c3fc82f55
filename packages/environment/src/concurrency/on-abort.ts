/*
 * The only module that adds listeners to an AbortSignal.
 *
 * Callers often share one signal among hundreds of calls, but platforms warn of a leak at more than ten listeners. Each signal therefore
 * gets one listener for all waiting calls, which is removed when the last of them ends.
 */
import type { Cancel } from "../ports/ports.ts";

const watched: WeakMap<AbortSignal, Watched> = new WeakMap();

/** The calls that wait on one signal. */
interface Watched {
  readonly actions: Set<() => void>;
  readonly listener: () => void;
}

/**
 * Calls `action` once when `signal` aborts, or synchronously if it has already aborted. Call the returned function when the wait is over.
 *
 * @param signal - If undefined, `action` is never called.
 */
export function onAbort(signal: AbortSignal | undefined, action: () => void): Cancel {
  if (signal === undefined) return nothing;
  if (signal.aborted) {
    action();
    return nothing;
  }
  const { actions, listener } = watched.get(signal) ?? watch(signal);
  // One function may wait several times.
  const own = (): void => action();
  actions.add(own);
  return () => {
    if (!actions.delete(own) || actions.size > 0) return;
    watched.delete(signal);
    signal.removeEventListener("abort", listener);
  };
}

/** Settles like `work`, or rejects with `reason()` if `signal` aborts first. The outcome of `work` is then ignored. */
export function unlessAborted<T>(
  work: Promise<T>,
  signal: AbortSignal | undefined,
  reason: () => unknown,
): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const unwatch = onAbort(signal, () => reject(reason()));
    work.then(resolve, reject).finally(unwatch);
  });
}

function watch(signal: AbortSignal): Watched {
  const actions = new Set<() => void>();
  const listener = (): void => {
    watched.delete(signal);
    // If an action cancels another wait, that wait leaves the set and is skipped.
    for (const action of actions) action();
  };
  signal.addEventListener("abort", listener, { once: true });
  const made = { actions, listener };
  watched.set(signal, made);
  return made;
}

function nothing(): void {}
