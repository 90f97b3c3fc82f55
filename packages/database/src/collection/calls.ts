/* Runs the calls that a program makes on a collection: it checks each for mistakes, and reports it. */
import type { QueryTrace } from "@holdfast/collection";
import { type MaybePromise, settling } from "@holdfast/environment/internal";
import { type CallChecks, outsideBodies } from "@holdfast/mistakes";
import type { CallReporter } from "../calls/call-reporter.ts";

/** The calls that change records. */
export const WRITES: ReadonlySet<string> = new Set([
  "put",
  "insert",
  "add",
  "delete",
  "deleteRange",
  "batch",
  "update",
  "setLifetime",
]);

/**
 * The calls that run transactions of their own. They are allowed inside a transaction's function, because a transaction
 * offers no equivalent, and a program may open a collection there at its first use.
 */
const UPKEEP: ReadonlySet<string> = new Set(["rebuild", "dropIndex", "check"]);

/** What the calls of one collection pass. */
export interface Boundary {
  readonly checks: CallChecks;
  readonly reporter: Pick<CallReporter, "run">;
}

/** Runs one call, after the checks of its options. For a batch, they are its changes. */
type CallRunner = <R>(
  call: string,
  options: object | undefined,
  work: (trace?: QueryTrace) => MaybePromise<R>,
) => Promise<R>;

/** The runner of the calls that are not made through a transaction. */
export function plainCalls({ checks, reporter }: Boundary): CallRunner {
  return (call, options, work) =>
    reporter.run(call, WRITES.has(call) ? "transaction" : "other", (traced) =>
      settling(() => {
        if (UPKEEP.has(call)) {
          checks.unconfined(call);
          checks.given(call);
          return outsideBodies(work);
        }
        checks.plain(call, options);
        return work(traced?.noteQuery);
      }),
    );
}

/** The runner of the calls of a transaction or a snapshot. */
export function innerCalls(checks: CallChecks): CallRunner {
  return (call, options, work) =>
    settling(() => {
      checks.unconfined(call);
      checks.given(call, options);
      return work();
    });
}
