/* A watch through calls. Each call brings its position, so the member keeps nothing between calls, and any member can answer the next. */
import { makeAborter, onAbort } from "@holdfast/environment/internal";
import {
  PagedWatcher,
  type Watcher,
  type WatchOptions,
  type WatchPage,
  type WatchSource,
  type WatchWish,
} from "@holdfast/item-store/internal";
import type { WatchRequest } from "../calls/range-calls.ts";
import { WATCH_WAIT_MS } from "../limits.ts";

/** Ends the watches that a program has forgotten without closing them. */
const forgotten = new FinalizationRegistry<() => void>((end) => end());

/**
 * A watcher whose changes come from calls of `watchItems`.
 *
 * @param admit - Called before the first call, with a signal that aborts when the watch ends in any way. It throws to refuse the watch.
 */
export function watchThrough(
  ask: (request: Omit<WatchRequest, "dataset">, signal: AbortSignal | undefined) => Promise<WatchPage>,
  options: WatchOptions | undefined,
  admit?: (ended: AbortSignal) => void,
): Watcher {
  const ended = makeAborter();
  const end = (): void => ended.abort();
  const begin = async ({ prefix, from, signal }: WatchWish): Promise<WatchSource> => {
    admit?.(ended.signal);
    onAbort(ended.signal, onAbort(signal, end));
    // `ready` resolves even if the watcher is closed meanwhile.
    let { position } = await ask({ prefix, from, waitMs: 0 }, signal);
    const next = async (): Promise<WatchPage> => {
      const page = await ask({ prefix, from: position, waitMs: WATCH_WAIT_MS }, ended.signal);
      ({ position } = page);
      return page;
    };
    return { start: position, next, stop: end };
  };
  const watcher = new PagedWatcher(options, begin, end);
  watcher.ready.catch(end);
  forgotten.register(watcher, end);
  return watcher;
}
