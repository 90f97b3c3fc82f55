/*
 * Tells a follower where jobs stand, and which events that includes (Q25 in docs/protocols/queues.md). The follower's watch has begun
 * before, so each end of a job is either in the reply or in a later event.
 */
import type { ProcedureItems } from "@holdfast/item-store/internal";
import type { Successor } from "./changes.ts";
import { type EventBatch, lastSerialOf, outcomeEventOf, type StoredEvent } from "./events.ts";
import { indexJobs } from "./index-jobs.ts";
import { locate } from "./locate.ts";
import { EVENTS_KEY, goneKey, parsed, required, successorKeys } from "./records.ts";
import { States } from "./states.ts";

/** Where a job stands. */
export interface Sighting {
  readonly isKnown: boolean;
  /** True if its result is or will be stored. With a successor, this concerns the successor. */
  readonly isKept?: boolean | undefined;
  readonly hasSuccessor?: true | undefined;
  /** Its outcome, or else its latest progress. */
  readonly event?: StoredEvent | undefined;
}

/** The reply to a follower. */
export interface Sightings {
  /** The events up to this number have happened before. */
  readonly serial: number;
  /** For the first ids, perhaps for none. The follower asks again for the others. */
  readonly jobs: readonly Sighting[];
}

/** A reply takes no further job once it has this many characters. */
const REPLY_LENGTH_MAX = 48_000;

/** From this request on, the queue writes its events. */
export async function follow(items: ProcedureItems, ids: readonly string[]): Promise<Sightings> {
  const serial = (await lastSerialOf(items)) ?? (await beginEvents(items));
  if (ids.length > 0 && !(await indexJobs(items))) return { serial, jobs: [] };
  items.useReserve();
  const jobs: Sighting[] = [];
  let length = 0;
  for (const id of ids) {
    const job = await sight(items, id);
    jobs.push(job);
    length += JSON.stringify(job).length;
    if (length > REPLY_LENGTH_MAX) break;
  }
  return { serial, jobs };
}

async function beginEvents(items: ProcedureItems): Promise<0> {
  const states = new States(items);
  (await states.read("head")).head.isFollowed = true;
  states.changed("head");
  states.save();
  items.put(EVENTS_KEY, JSON.stringify([0, []] satisfies EventBatch));
  return 0;
}

async function sight(items: ProcedureItems, id: string): Promise<Sighting> {
  const job = await locate(items, id);
  if (job === undefined) {
    const event = parsed<StoredEvent>((await items.getMany([goneKey(id)]))[0]);
    return event === undefined ? { isKnown: false } : { isKnown: true, isKept: true, event };
  }
  if (job.ending !== undefined)
    return { isKnown: true, isKept: true, event: await outcomeEventOf(items, job.ending) };
  const { hasSuccessor, progress } = job.ticket;
  const [key] = successorKeys(id);
  const last = hasSuccessor === true ? required<Successor>(key, (await items.getMany([key]))[0]) : job;
  return {
    isKnown: true,
    isKept: last.ticket.keepCompleted !== undefined,
    hasSuccessor,
    event: progress === undefined ? undefined : { type: "progress", id, atMs: items.nowMs, progress },
  };
}
