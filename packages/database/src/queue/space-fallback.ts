/*
 * Ends attempts on a database that lacks space. Only results, progress and whole errors need new space, so a refused request is sent again
 * with less: without its longest result, then without all long results, and last in a form that makes no job larger.
 */
import { hasCode } from "@holdfast/environment/internal";
import type { Ended } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import { SHORTAGES } from "../opening/errors.ts";

/** The part of a request that depends on the free space. */
export interface Fitted {
  readonly ended: readonly Ended[];
  readonly isFull: boolean;
}

/** A refusal for lack of space takes half a second or more, so it is remembered for this long. */
const REMEMBERED_MS = 10_000;

/** A database that refuses results of this many characters counts as full. */
const SHORT_LENGTH = 1024;

/** The value of `lengthMax` for a full database, which accepts no result at all. */
const FULL = -1;

/** A small volume that cannot grow refuses a long result with one of these. */
const TOO_LONG = ["ERR_HOLDFAST_VALUE_TOO_LONG", "ERR_HOLDFAST_TRANSACTION_TOO_LARGE"];

/** Retries one worker's requests with less data, and remembers recent refusals. */
export class SpaceFallback {
  /** The last refusal, until the worker has reported the loss of a result. */
  refusal: unknown;
  #lengthMax = Infinity;
  #forgetAtMs = -Infinity;

  /** Sends a request with as many of these outcomes' results as the database takes. */
  async send<R>(outcomes: readonly Ended[], send: (fitted: Fitted) => Promise<R>): Promise<R> {
    let lengthMax = nodeClock.now() < this.#forgetAtMs ? this.#lengthMax : Infinity;
    for (let isFirst = true; ; isFirst = false) {
      const ended = lengthMax === Infinity ? outcomes : withoutResultsOver(lengthMax, outcomes);
      try {
        return await send({ ended, isFull: lengthMax === FULL });
      } catch (error) {
        if (lengthMax === FULL || !hasCode(error, ...SHORTAGES, ...TOO_LONG)) throw error;
        const longest = Math.max(0, ...ended.map(resultLengthOf));
        if (longest <= SHORT_LENGTH) lengthMax = FULL;
        else lengthMax = isFirst ? longest - 1 : SHORT_LENGTH;
        this.refusal = error;
        if (hasCode(error, ...SHORTAGES))
          [this.#lengthMax, this.#forgetAtMs] = [lengthMax, nodeClock.now() + REMEMBERED_MS];
      }
    }
  }
}

function withoutResultsOver(lengthMax: number, outcomes: readonly Ended[]): readonly Ended[] {
  return outcomes.map((each) =>
    each.outcome.type === "done" && resultLengthOf(each) > lengthMax
      ? { ...each, outcome: { type: "done", isResultLost: true } }
      : each,
  );
}

function resultLengthOf({ outcome }: Ended): number {
  return outcome.type === "done" ? (outcome.result?.length ?? 0) : 0;
}
