/* The stored procedure of queues. It dispatches each JSON request to its handler. */
import { encodeJson } from "@holdfast/environment/internal";
import type { ProcedureItems, ProcedureResult } from "@holdfast/item-store/internal";
import { type Change, Changes, chosenIdOf, lacksIndex, dataTextOf } from "./changes.ts";
import { clean, type Cleaned, type Cleaning } from "./clean.ts";
import { follow, type Sightings } from "./follow.ts";
import { indexJobs } from "./index-jobs.ts";
import { type LimitChange, setLimits } from "./limits.ts";
import { dataKey, LATER_KEY, type Schedule, TAIL_KEY, TICKS_KEY } from "./records.ts";
import {
  type DueSchedules,
  dueSchedules,
  removeSchedule,
  setSchedule,
  type Tick,
  tick,
} from "./schedules.ts";
import { States } from "./states.ts";
import { type Reclaim, reclaim, renew, type Step, step, type StepRequest, type TakenJob } from "./step.ts";

/** The input and the reply of each request. */
export interface QueueRequests {
  /** The reply has one digit per change: 1 if the change had an effect. */
  readonly change: readonly [readonly Change[], string];
  /** The same, if a change is a `cancel`. A server of 0.7 declines this request, so the caller executes it. It would misread a `change`. */
  readonly cancel: QueueRequests["change"];
  readonly step: readonly [StepRequest, Step];
  readonly renew: readonly [Omit<Reclaim, "error">, null];
  readonly reclaim: readonly [Reclaim, readonly TakenJob[]];
  readonly clean: readonly [Cleaning, Cleaned];
  readonly pause: readonly [boolean, null];
  readonly limit: readonly [LimitChange, null];
  readonly follow: readonly [readonly string[], Sightings];
  readonly schedule: readonly [Schedule, null];
  readonly unschedule: readonly [string, boolean];
  readonly due: readonly [null, DueSchedules];
  readonly tick: readonly [Tick, null];
  readonly index: readonly [null, boolean];
}

/** The reply to changes that need the index of a queue first. */
export const UNINDEXED = "unindexed";

/** The name of a request. */
export type QueueVerb = keyof QueueRequests;

type Handlers = {
  readonly [Verb in QueueVerb]: (
    items: ProcedureItems,
    input: QueueRequests[Verb][0],
  ) => Promise<QueueRequests[Verb][1]>;
};

const HANDLERS: Handlers = {
  change,
  cancel: change,
  step,
  renew,
  reclaim,
  clean,
  pause,
  limit: setLimits,
  follow,
  schedule: setSchedule,
  unschedule: removeSchedule,
  due: dueSchedules,
  tick,
  index: indexJobs,
};

/** The requests that may be executed twice. The others take effect exactly once. */
export const REPEATABLE_VERBS: ReadonlySet<QueueVerb> = new Set([
  "step",
  "renew",
  "reclaim",
  "follow",
  "due",
  "tick",
  "index",
]);

/** The keys whose writes wake a worker: the first list for a fully busy worker, the second for one with free slots. */
const WAKING_ALL = [TICKS_KEY];
const WAKING_IDLE = [TICKS_KEY, TAIL_KEY, LATER_KEY];

/** Executes one request on the items of a queue. Every member uses this function as its store's procedure. */
export async function executeQueueRequest(items: ProcedureItems, text: string): Promise<ProcedureResult> {
  // Only `askQueue` makes requests.
  const [verb, input] = JSON.parse(text) as readonly [QueueVerb, unknown];
  const reply = await HANDLERS[verb](items, input as never);
  const result = { reply: encodeJson(reply), isRepeatable: REPEATABLE_VERBS.has(verb) };
  if (verb !== "step") return result;
  const { wantedCount } = input as StepRequest;
  const { taken } = reply as Step;
  return { ...result, wakeKeys: taken.length < wantedCount ? WAKING_IDLE : WAKING_ALL };
}

/** Makes all changes or none. The reply is {@link UNINDEXED} if one of them needs the index first. */
async function change(items: ProcedureItems, changes: readonly Change[]): Promise<string> {
  const ids = changes.flatMap(chosenIdOf);
  // Prefetches the keys in one call. The transaction caches them for the reads below.
  if (ids.length > 1) await items.getMany(ids.map(dataKey));
  if (await lacksIndex(items, changes)) return UNINDEXED;
  const run = new Changes(items);
  let reply = "";
  for (const each of changes) reply += Number(await run.make(each));
  await run.finish();
  // Changes without data may use the reserved space: even a retry only replaces a failure with a ticket that is no
  // larger.
  if (changes.every((each) => dataTextOf(each) === undefined)) items.useReserve();
  return reply;
}

async function pause(items: ProcedureItems, isPaused: boolean): Promise<null> {
  const states = new States(items);
  const { head } = await states.read("head");
  if (isPaused === (head.isPaused === true)) return null;
  head.isPaused = isPaused || undefined;
  states.changed("head");
  await states.wakeWorkers();
  states.save();
  items.useReserve();
  return null;
}
