/* Sends the requests of a queue. */
import { encodeJson } from "@holdfast/environment/internal";
import { callProcedure, type Dataset, portOf, type ProcedureAnswer } from "@holdfast/datasets/internal";
import type { DatasetPort, Waker } from "@holdfast/item-store/internal";
import type { Change } from "./changes.ts";
import type { Cleaning } from "./clean.ts";
import { HEAD_KEY } from "./records.ts";
import { executeQueueRequest, type QueueRequests, type QueueVerb, UNINDEXED } from "./requests.ts";

/** The name of the parent dataset. Each queue is stored in a child of it. */
export const QUEUES_DATASET = "queues";

/** The reply to a request, with details of how the request was executed. */
export interface QueueAnswer<Verb extends QueueVerb> extends Omit<ProcedureAnswer, "reply"> {
  readonly reply: QueueRequests[Verb][1];
}

/** Options of a request to a queue. */
export interface AskOptions {
  /** For a "step" request: this waker is woken when another step may find new work. */
  readonly waker?: Waker | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Sends a request to one queue. */
export type Ask = <Verb extends QueueVerb>(
  verb: Verb,
  input: QueueRequests[Verb][0],
  options?: AskOptions,
) => Promise<QueueAnswer<Verb>>;

/** Returns a function that sends requests to the queue in a member's dataset. Requests fail like transactions, but never with a conflict. */
export function askQueue(dataset: Dataset): Ask {
  return askQueueAt(portOf(dataset));
}

/** Like {@link askQueue}, for the port of the dataset. */
export function askQueueAt(port: DatasetPort): Ask {
  return async <Verb extends QueueVerb>(verb: Verb, input: QueueRequests[Verb][0], options?: AskOptions) => {
    const { reply, wasShipped, slowdown } = await callProcedure(port, {
      procedure: executeQueueRequest,
      key: HEAD_KEY,
      request: encodeJson([verb, input]),
      waker: options?.waker,
      signal: options?.signal,
    });
    // The verb determines the type of the reply.
    return { reply: JSON.parse(reply) as QueueRequests[Verb][1], wasShipped, slowdown };
  };
}

/** Applies changes in one commit. Resolves with one boolean per change, which is true if the change had an effect. */
export async function changeJobs(
  ask: Ask,
  changes: readonly Change[],
  signal?: AbortSignal,
): Promise<readonly boolean[]> {
  const verb = changes.some((each) => "cancel" in each) ? "cancel" : "change";
  for (;;) {
    const { reply } = await ask(verb, changes, { signal });
    if (reply !== UNINDEXED) return Array.from(reply, (digit) => digit === "1");
    await indexQueue(ask, signal);
  }
}

/** Deletes completed or failed jobs, and resolves with their number. `signal` stops it between two commits. */
export async function cleanQueue(ask: Ask, cleaning: Cleaning, signal?: AbortSignal): Promise<number> {
  let [count, from] = [0, cleaning.from];
  do {
    const { reply } = await ask("clean", { ...cleaning, from });
    [count, from] = [count + reply.count, reply.from];
    if (signal?.aborted === true) break;
  } while (from !== undefined);
  return count;
}

/** Upgrades a queue of format 3 by indexing all its jobs by id, one page per request. */
export async function indexQueue(ask: Ask, signal?: AbortSignal): Promise<void> {
  for (let isWhole = false; !isWhole;) isWhole = (await ask("index", null, { signal })).reply;
}
