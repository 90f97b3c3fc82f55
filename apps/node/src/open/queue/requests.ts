/* The requests of a queue under `open`. They go on under the next membership, and on a larger volume. */
import { hasCode } from "@holdfast/environment/internal";
import { type Ask, askQueue, REPEATABLE_VERBS } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import { SHORTAGES } from "../errors.ts";
import { change } from "../remedies.ts";
import type { DatasetParts } from "../transaction-types.ts";

/** The assumed size of the writes of a request. */
const USUAL_BYTES = 4096;

/** A refusal takes half a second or more, so it is remembered for this long. */
const FULL_FOR_MS = 10_000;

/** The caller counts each request as a call of its handle. */
export function askOf({ scope, dataset }: DatasetParts, sizeBytes: number = USUAL_BYTES): Ask {
  return (verb, input, options) =>
    change(dataset, (items) => askQueue(items)(verb, input, options), {
      kind: REPEATABLE_VERBS.has(verb) ? "repeatable" : "write",
      growth: scope.shared.growth,
      sizeBytes,
      signal: options?.signal,
    });
}

/** For the requests that end attempts. Only a failure with its whole reason needs new room, so a full database gets a short one instead. */
export class Fullness {
  #fullUntilMs = -Infinity;

  async despite<R>(send: (isFull: boolean) => Promise<R>): Promise<R> {
    if (nodeClock.now() >= this.#fullUntilMs) {
      try {
        return await send(false);
      } catch (error) {
        if (!hasCode(error, ...SHORTAGES)) throw error;
        this.#fullUntilMs = nodeClock.now() + FULL_FOR_MS;
      }
    }
    return await send(true);
  }
}
