/* Sends the requests of a queue for `open`. They are retried after a rejoin, or after the volume has grown. */
import { type Ask, askQueueAt, REPEATABLE_VERBS } from "@holdfast/job-queue/internal";
import { change } from "../calls/remedies.ts";
import type { DatasetParts } from "../transactions/transaction-types.ts";

/** The assumed size of the writes of a request. */
export const USUAL_BYTES: number = 4096;

/**
 * Returns the function that sends a queue's requests. The caller must register each request with the handle's scope, so
 * that `close` waits for it.
 */
export function askOf({ scope, dataset }: DatasetParts, sizeBytes: number = USUAL_BYTES): Ask {
  return (verb, input, options) =>
    change(dataset, (port) => askQueueAt(port)(verb, input, options), {
      kind: verb === "follow" ? "preparing" : REPEATABLE_VERBS.has(verb) ? "repeatable" : "write",
      growth: scope.shared.growth,
      sizeBytes,
      signal: options?.signal,
    });
}
