/*
 * Takes a cancelled job from its worker (Q32 in docs/internals/protocols/queues.md).
 *
 * The job leaves the roster at once, so the worker may be dead. A live worker has then lost the job, as after a `reclaim`. An expiring
 * notice tells it why: the roster cannot, because it is deleted with its last job.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import { Throttle } from "./limits.ts";
import { noticeKey, parsed, type Roster, rosterKey } from "./records.ts";
import type { States } from "./states.ts";

/** A notice outlasts its worker's lease by this much, which covers the steps that are repeated after a fail-over. */
const NOTICE_MS = 60_000;

/** Deletes the ticket of an active job, frees its place, and wakes its worker. */
export async function takeFromWorker(items: ProcedureItems, states: States, key: string): Promise<void> {
  const { head } = await states.read("head");
  const { workers } = head;
  const texts = await items.getMany(workers.map(rosterKey));
  for (const [index, worker] of workers.entries()) {
    const roster = parsed<Roster>(texts[index]);
    if (roster?.keys.includes(key) !== true) continue;
    const keys = roster.keys.filter((other) => other !== key);
    items.put(noticeKey(worker, key), "null", Math.ceil(roster.leaseMs) + NOTICE_MS);
    if (keys.length > 0) {
      items.put(rosterKey(worker), encodeJson({ ...roster, keys }));
      continue;
    }
    items.delete(rosterKey(worker));
    head.workers = workers.filter((other) => other !== worker);
    new Throttle(head, states, items.nowMs).forsake(worker);
  }
  items.delete(key);
  head.activeCount -= 1;
  states.changed("head");
  await states.wakeWorkers();
}

/**
 * The keys among these whose jobs were cancelled. A notice gets the number of the step that has read it, and counts only for that step: the
 * worker may take another job with the same key.
 */
export async function readNotices(
  items: ProcedureItems,
  { worker, number }: { readonly worker: string; readonly number: number },
  keys: readonly string[],
): Promise<readonly string[]> {
  const texts = await items.getMany(keys.map((key) => noticeKey(worker, key)));
  const cancelled = keys.filter((_, index) => texts[index] === "null" || texts[index] === String(number));
  for (const key of cancelled) items.put(noticeKey(worker, key), String(number), NOTICE_MS);
  return cancelled;
}
