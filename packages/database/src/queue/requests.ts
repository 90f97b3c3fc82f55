/* The requests of a queue under `open`. They go on under the next membership, and on a larger volume. */
import { type Ask, askQueue, REPEATABLE_VERBS } from "@holdfast/job-queue/internal";
import { change } from "../remedies.ts";
import type { DatasetParts } from "../transaction-types.ts";

/** The assumed size of the writes of a request. */
export const USUAL_BYTES: number = 4096;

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
