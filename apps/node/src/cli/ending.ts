import { defer } from "@holdfast/environment/internal";
import { InterruptedError } from "./exit-codes.ts";

/** Signals that request a clean shutdown. */
export const END_SIGNALS: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM"];

/** `timeout` signals its child and then its group, and `npx` passes on a Ctrl-C that its child got too. Both are one request. */
export const SAME_REQUEST_MS = 500;

/** Calls `end` at the first SIGINT or SIGTERM. A later one ends the process at once. Returns a function that stops listening. */
export function onEnding(end: (signal: NodeJS.Signals) => void): () => void {
  let isEnding = false;
  const stopListening = (): void => {
    for (const signal of END_SIGNALS) process.off(signal, listener);
  };
  const listener = (signal: NodeJS.Signals): void => {
    if (isEnding) return;
    isEnding = true;
    setTimeout(stopListening, SAME_REQUEST_MS).unref();
    end(signal);
  };
  for (const signal of END_SIGNALS) process.on(signal, listener);
  return () => {
    if (!isEnding) stopListening();
  };
}

/** Runs `use` with a signal that aborts {@link onEnding}, with an {@link InterruptedError} as its reason. */
export async function withEnding<T>(use: (ending: AbortSignal) => Promise<T>): Promise<T> {
  const ending = new AbortController();
  using _ = defer(onEnding((signal) => ending.abort(new InterruptedError({ signal }))));
  return await use(ending.signal);
}

/** Like {@link withEnding}, but any failure after the signal is reported as the interruption. */
export function interruptible<T>(work: (ending: AbortSignal) => Promise<T>): Promise<T> {
  return withEnding((ending) =>
    work(ending).catch((error: unknown) => {
      throw ending.aborted ? ending.reason : error;
    }),
  );
}
