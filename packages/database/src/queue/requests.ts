/* The requests of a queue under `open`. They go on under the next membership, and on a larger volume. */
import { hasCode } from "@holdfast/environment/internal";
import { type Ask, askQueue, REPEATABLE_VERBS } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import { SHORTAGES } from "../errors.ts";
import { Items } from "../items.ts";
import { CallLine } from "../order/call-line.ts";
import { change } from "../remedies.ts";
import { Scope } from "../scope.ts";
import type { DatasetParts, ItemsParts } from "../transaction-types.ts";

/** The assumed size of the writes of a request. */
export const USUAL_BYTES: number = 4096;

/** A refusal takes half a second or more, so it is remembered for this long. */
const FULL_FOR_MS = 10_000;

/** A small volume that cannot grow refuses a long result with one of these. */
const TOO_LONG = ["ERR_HOLDFAST_VALUE_TOO_LONG", "ERR_HOLDFAST_TRANSACTION_TOO_LARGE"];

/** For the reads of a call that has its place in the line, and that a closing handle waits for. */
export function itemsWithinCall(parts: ItemsParts<string>): Items<string> {
  return new Items(parts.identity.name, {
    ...parts,
    scope: new Scope(parts.scope.shared),
    line: new CallLine(),
  });
}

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

/** For the requests that end attempts. Only results, progress and whole reasons need new room, so a full database goes without them. */
export class Fullness {
  /** The last refusal, until a worker has reported what it has cost. */
  refusal: unknown;
  #fullUntilMs = -Infinity;

  async despite<R>(send: (isFull: boolean) => Promise<R>): Promise<R> {
    if (nodeClock.now() >= this.#fullUntilMs) {
      try {
        return await send(false);
      } catch (error) {
        if (hasCode(error, ...SHORTAGES)) this.#fullUntilMs = nodeClock.now() + FULL_FOR_MS;
        else if (!hasCode(error, ...TOO_LONG)) throw error;
        this.refusal = error;
      }
    }
    return await send(true);
  }
}
