/* Sends the requests of a queue. */
import { callProcedure, type Dataset, type ProcedureAnswer, type Waker } from "@holdfast/item-store/internal";
import type { Change } from "./changes.ts";
import { HEAD_KEY } from "./records.ts";
import { executeQueueRequest, type QueueRequests, type QueueVerb, UNINDEXED } from "./requests.ts";

/** The datasets of queues are the children of this one. */
export const QUEUES_DATASET = "queues";

/** The reply to a request, and how it was reached. */
export interface QueueAnswer<Verb extends QueueVerb> extends Omit<ProcedureAnswer, "reply"> {
  readonly reply: QueueRequests[Verb][1];
}

/** How to ask. */
export interface AskOptions {
  /** For a step: is woken when another step may find something new. */
  readonly waker?: Waker | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Sends a request to one queue. */
export type Ask = <Verb extends QueueVerb>(
  verb: Verb,
  input: QueueRequests[Verb][0],
  options?: AskOptions,
) => Promise<QueueAnswer<Verb>>;

/** The requests to the queue in a dataset of a member. They fail as a transaction does, but never for a conflict. */
export function askQueue(dataset: Dataset): Ask {
  return async <Verb extends QueueVerb>(verb: Verb, input: QueueRequests[Verb][0], options?: AskOptions) => {
    const { reply, wasShipped, slowdown } = await callProcedure(dataset, {
      procedure: executeQueueRequest,
      key: HEAD_KEY,
      request: JSON.stringify([verb, input]),
      waker: options?.waker,
      signal: options?.signal,
    });
    // The verb tells the type.
    return { reply: JSON.parse(reply) as QueueRequests[Verb][1], wasShipped, slowdown };
  };
}

/** Makes changes in one commit. Resolves with true for each that has changed something. */
export async function changeJobs(
  ask: Ask,
  changes: readonly Change[],
  signal?: AbortSignal,
): Promise<readonly boolean[]> {
  for (;;) {
    const { reply } = await ask("change", changes, { signal });
    if (reply !== UNINDEXED) return Array.from(reply, (digit) => digit === "1");
    await indexQueue(ask, signal);
  }
}

/** Gives all jobs of format 3 their pointers. */
export async function indexQueue(ask: Ask, signal?: AbortSignal): Promise<void> {
  for (let isWhole = false; !isWhole;) isWhole = (await ask("index", null, { signal })).reply;
}
