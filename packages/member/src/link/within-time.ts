import { type Clock, deferred } from "@holdfast/environment";

/** Waits at most `ms` for `work`, and passes its error on. Returns false if the work is still running then. */
export async function withinTime(clock: Clock, ms: number, work: Promise<unknown>): Promise<boolean> {
  const isDone = deferred<boolean>();
  const cancel = clock.at(clock.now() + ms, () => isDone.resolve(false));
  work.then(
    () => isDone.resolve(true),
    (error: unknown) => isDone.reject(error),
  );
  try {
    return await isDone.promise;
  } finally {
    cancel();
  }
}
