/* Lets attempts end on a full database. */
import { hasCode } from "@holdfast/environment/internal";
import { nodeClock } from "@holdfast/platform-node";
import { SHORTAGES } from "../errors.ts";

/** A refusal takes half a second or more, so it is remembered for this long. */
const FULL_FOR_MS = 10_000;

/** A small volume that cannot grow refuses a long result with one of these. */
const TOO_LONG = ["ERR_HOLDFAST_VALUE_TOO_LONG", "ERR_HOLDFAST_TRANSACTION_TOO_LARGE"];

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
