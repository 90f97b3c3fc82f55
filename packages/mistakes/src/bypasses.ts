/*
 * Refuses a *bypass*: a transaction's function, a validator or the function of `update` calls the database directly,
 * outside the write that runs it.
 */
import { isError } from "@holdfast/environment/internal";
import { refusalOf } from "@holdfast/datasets/internal";

/** What a call was made on. Each has its own way into a transaction. */
export type HandleOf = "dataset" | "collection" | "queue" | "store" | "volume";

/** One execution of a program's function whose calls are checked. */
export interface Run {
  /** The first call that was refused. It fails the function, also if that has not awaited it. */
  refusal?: TypeError | undefined;
  isOver: boolean;
}

const CONFINED =
  "is called in a validator or the function of update(), and could wait for that write forever: read first and then write, both in one db.transaction()";

const OUTSIDE = "is called in the function of a transaction, but is not part of that transaction";

const OF_OBJECTS =
  "is called in the function of a transaction or of update(), or in a validator, but objects take no part in those, so the change would stay if they fail: " +
  "store a new object before, and delete an old one afterwards; if that is intended, open the store with the option independent: true";

/** The calls of a dataset for which a transaction has no method of the same name. */
const REPLACED: Readonly<Record<string, string>> = {
  batch: "tx.put() and tx.delete()",
  compareAndSet: "tx.get() and tx.put()",
  setLifetime: "tx.get() and tx.put()",
  view: "tx.get()",
  tryGet: "tx.get()",
  tryGetMany: "tx.getMany()",
  pages: "tx.scan()",
};

const unreported: WeakSet<Error> = new WeakSet();

/** The error for a call that bypasses its transaction. The error also fails the transaction's attempt, even if the program catches it. */
export function refusalIn(
  run: Run & { readonly isConfined: boolean },
  call: string,
  handle: HandleOf,
): TypeError {
  const text =
    handle === "store" ? OF_OBJECTS : run.isConfined ? CONFINED : `${OUTSIDE}: ${adviceOf(call, handle)}`;
  return failRun(run, refusalOf({ code: "mistake.transaction", text }, `${call}()`));
}

/** Makes the refusal of a call fail the function that has made it. */
export function failRun(run: Run, refusal: TypeError): TypeError {
  unreported.add(refusal);
  run.refusal ??= refusal;
  return refusal;
}

/**
 * True once for each refusal of a bypass: for the refused call, which the program need not await, because the transaction fails with the
 * same error.
 */
export function arrivesTwice(error: unknown): boolean {
  return isError(error) && unreported.delete(error);
}

function adviceOf(call: string, handle: Exclude<HandleOf, "store">): string {
  const way = wayOf(call, handle);
  const advice =
    way === undefined
      ? "make the call before or after the transaction"
      : `use the function's argument, as in ${way}`;
  return handle === "volume"
    ? advice
    : `${advice}; if that is intended, use a handle with the option independent: true`;
}

function wayOf(call: string, handle: Exclude<HandleOf, "store">): string | undefined {
  if (call === "rollback" || call === "destroyDataset" || call === "dropObjectStore") return undefined;
  switch (handle) {
    case "dataset":
      return (
        REPLACED[call] ?? (call === "transaction" ? "helper(tx)" : `tx.${call}() or tx.in(dataset).${call}()`)
      );
    case "collection":
      return "tx.in(collection)";
    case "queue":
      return ["add", "remove", "cancel"].includes(call) ? `tx.in(queue).${call}()` : undefined;
    case "volume":
      return "tx.in(dataset)";
  }
}
