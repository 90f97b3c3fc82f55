/* The member's side of one call of a watch. */
import { type Cancel, type Clock, defer, invariant } from "@holdfast/environment/internal";
import { PagedWatcher, type Watcher, type WatchEvent, type WatchPage } from "@holdfast/item-store/internal";
import { WATCH_WAIT_MS } from "../limits.ts";

/**
 * Changes of other keys end the wait too, or the caller's position would be trimmed from the log before the next member needs it. A few such
 * changes may accumulate for a while. Many (a quarter of the log of a full volume) are reported almost at once.
 */
const FEW_PASSED_MS = 1000;
const MANY_PASSED_MS = 10;
const MANY_PASSED_BYTES = 64 * 1024;

/** The answer to one call, from a watcher that was made for it. */
export async function pollWatcher(watcher: Watcher, waitMs: number, clock: Clock): Promise<WatchPage> {
  invariant(watcher instanceof PagedWatcher, "the watcher of a dataset has steps");
  const start = await watcher.ready;
  const events = waitMs === 0 ? [] : await firstPage(watcher, Math.min(waitMs, WATCH_WAIT_MS), clock);
  return { events, position: watcher.position ?? start };
}

async function firstPage(
  watcher: PagedWatcher,
  waitMs: number,
  clock: Clock,
): Promise<readonly WatchEvent[]> {
  const closeIn = (ms: number): Cancel => clock.at(clock.now() + ms, () => watcher.close());
  const timers = [closeIn(waitMs)];
  let totalBytes = 0;
  using _ = defer(() => {
    for (const cancel of timers) cancel();
  });
  for await (const { events, passedBytes = 0 } of watcher.steps()) {
    if (events.length > 0) return events;
    const formerBytes = totalBytes;
    totalBytes += passedBytes;
    if (formerBytes === 0 && totalBytes > 0) timers.push(closeIn(FEW_PASSED_MS));
    if (formerBytes < MANY_PASSED_BYTES && totalBytes >= MANY_PASSED_BYTES)
      timers.push(closeIn(MANY_PASSED_MS));
  }
  return [];
}
