/*
 * A migration and a build each keep an item that expires, so that the status can tell whether a process still runs them.
 * Each step writes that mark. It decides nothing else, so a mark that has expired too early only misleads until the next step.
 */
import { defer } from "@holdfast/environment/internal";
import { clearInterval, setInterval } from "@holdfast/environment/real-time";
import type { CollectionStore, Subject, Writes } from "./ports.ts";

/** Work whose process is silent for this long counts as stopped. */
const MARK_MS = 15_000;

export function putMark(subject: Subject, items: Writes, key: string): void {
  items.put(key, "true", { expiresAtMs: Math.ceil(subject.wallMs()) + MARK_MS });
}

/** Renews a mark while the work waits between its steps, as for compaction or for a long count. It never creates one. */
export function keepMarked(store: CollectionStore, key: string): Disposable {
  let isRenewing = false;
  const renew = async (): Promise<void> => {
    isRenewing = true;
    using _ = defer(() => (isRenewing = false));
    await store.transact(async (items) => {
      if (((await items.lifetime(key))?.expiresMs ?? MARK_MS) < (2 / 3) * MARK_MS) putMark(store, items, key);
    });
  };
  // The next step meets the cause of a failed renewal too, and reports it.
  const timer = setInterval(() => void (isRenewing || Promise.allSettled([renew()])), MARK_MS / 5);
  timer.unref();
  return defer(() => clearInterval(timer));
}
