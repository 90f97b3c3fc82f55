/*
 * Reports the status of jobs to a subscriber (follower), with the serial number of the last events that this status reflects (Q25 in
 * docs/internals/protocols/queues.md). The subscriber starts its watch first, so the end of each job is either in the reply or in a later
 * event.
 */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems } from "@holdfast/item-store/internal";
import type { Successor } from "./changes.ts";
import { type EventBatch, lastSerialOf, outcomeEventOf, type StoredEvent } from "./events.ts";
import { indexJobs } from "./index-jobs.ts";
import { locate } from "./locate.ts";
import { EVENTS_KEY, goneKey, type JobTicket, parsed, required, successorKeys } from "./records.ts";
import { withQueueRules } from "./queue-rules.ts";
import { States } from "./states.ts";

/** The current status of a job. */
export interface Sighting {
  readonly isKnown: boolean;
  /** True if the job's result is or will be stored. If the job has a successor, this describes the successor. */
  readonly isKept?: boolean | undefined;
  readonly hasSuccessor?: true | undefined;
  /** The job's outcome if it has ended, otherwise its latest progress. */
  readonly event?: StoredEvent | undefined;
}

/** The reply to a follower. */
export interface Sightings {
  /** The reply reflects all events up to this serial number. */
  readonly serial: number;
  /** The statuses for a prefix of the requested ids, which may be empty. The follower asks again for the rest. */
  readonly jobs: readonly Sighting[];
}

/** A reply takes no further job once it has this many characters. */
const REPLY_LENGTH_MAX = 48_000;

/** Returns the status of the given jobs. The first such request makes the queue start recording events. */
export async function follow(items: ProcedureItems, ids: readonly string[]): Promise<Sightings> {
  const serial = (await lastSerialOf(items)) ?? (await beginEvents(items));
  if (ids.length > 0 && !(await indexJobs(items))) return { serial, jobs: [] };
  items.useReserve();
  const jobs: Sighting[] = [];
  let length = 0;
  for (const id of ids) {
    const job = await sight(items, id);
    jobs.push(job);
    length += encodeJson(job).length;
    if (length > REPLY_LENGTH_MAX) break;
  }
  return { serial, jobs };
}

async function beginEvents(items: ProcedureItems): Promise<0> {
  const states = new States(items);
  (await states.read("head")).head.isFollowed = true;
  states.changed("head");
  states.save();
  items.put(EVENTS_KEY, encodeJson([0, []] satisfies EventBatch));
  return 0;
}

async function willBeKept(items: ProcedureItems, ticket: JobTicket): Promise<boolean> {
  if (ticket.keepCompleted !== undefined) return true;
  const { head } = await new States(items).read("head");
  return withQueueRules(ticket, head.rules).keepCompleted !== undefined;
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
    isKept: await willBeKept(items, last.ticket),
    hasSuccessor,
    event: progress === undefined ? undefined : { type: "progress", id, atMs: items.nowMs, progress },
  };
}
