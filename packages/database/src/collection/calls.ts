/* Checks the calls of a collection for mistakes, and reports them. A collection is always strict, because no program has older habits with it. */
import { settling } from "@holdfast/environment/internal";
import { noteArrivesTwice } from "../calls/call-errors.ts";
import { CallReporter } from "../calls/call-reporter.ts";
import { mistakeInLifetime } from "../mistakes/lifetimes.ts";
import { refusalOf } from "../mistakes/mistake.ts";
import { mistakeInRange } from "../mistakes/ranges.ts";
import type { WatchedBodies } from "../mistakes/watched-bodies.ts";
import type { SharedVolume } from "../shared-volume.ts";

/** The calls that change records. */
export const WRITES: ReadonlySet<string> = new Set([
  "put",
  "add",
  "delete",
  "batch",
  "update",
  "setLifetime",
]);

const BYPASS =
  "is called in the function of a transaction, but is not part of that transaction: use the function's argument, as in tx.in(collection)";

const CONFINED =
  "is called in a schema or in the function of update(), and could wait for that write forever: read first and then write, both in one db.transaction()";

/** The boundary between a program and one collection. */
export class CollectionCalls {
  readonly bodies: WatchedBodies;
  readonly #shared: SharedVolume;
  readonly #reporter: CallReporter;

  constructor(name: string, shared: SharedVolume, bodies: WatchedBodies) {
    this.bodies = bodies;
    this.#shared = shared;
    this.#reporter = new CallReporter(shared, { collection: name });
  }

  /** Runs a call that is not made through a transaction. */
  plain<R>(call: string, options: object | undefined, work: () => Promise<R>): Promise<R> {
    return this.#reporter.run(call, WRITES.has(call) ? "transaction" : "other", () =>
      this.checked(call, options, () => {
        this.#refuseWithin(call, BYPASS);
        return work();
      }),
    );
  }

  /** Runs any call. `options` is an array for the changes of a batch. */
  checked<R>(call: string, options: object | undefined, work: () => Promise<R>): Promise<R> {
    return settling(() => {
      if (this.bodies.calling?.isConfined === true) this.#refuseWithin(call, CONFINED);
      for (const given of options === undefined ? [] : [options].flat()) {
        const mistake =
          mistakeInLifetime(Object(given), this.#shared) ?? mistakeInRange(Object(given), "read");
        if (mistake !== undefined) throw refusalOf(mistake, call);
      }
      return work();
    });
  }

  #refuseWithin(call: string, text: string): void {
    const run = this.bodies.calling;
    if (run === undefined) return;
    const refusal = noteArrivesTwice(refusalOf({ code: "mistake.transaction", text }, call));
    run.refusal ??= refusal;
    throw refusal;
  }
}
