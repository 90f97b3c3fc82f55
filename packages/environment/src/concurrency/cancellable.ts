import { CancelledError } from "../errors/holdfast-error.ts";
import { onAbort, unlessAborted } from "./on-abort.ts";
import { makeAborter } from "../runtime/web-globals.ts";

/** Waits for `work` unless the caller cancels. `what` names the work in the {@link CancelledError}. */
export function cancellable<T>(work: Promise<T>, signal: AbortSignal | undefined, what: string): Promise<T> {
  return unlessAborted(work, signal, () => new CancelledError(what, { cause: signal?.reason }));
}

/** Runs `work` with a signal that aborts with the first of `signals`. It leaves no listener behind. */
export async function withAnySignal<T>(
  signals: readonly (AbortSignal | undefined)[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const given = signals.filter((signal) => signal !== undefined);
  if (given.length === 1 && given[0] !== undefined) return await work(given[0]);
  const any = makeAborter();
  using watches = new DisposableStack();
  for (const signal of given) watches.defer(onAbort(signal, () => any.abort(signal.reason)));
  return await work(any.signal);
}
