/*
 * Describes a *bypass*: a transaction's function, a validator or the function of `update` calls the database
 * directly, outside the write that runs it.
 */
import { noteArrivesTwice } from "../calls/call-errors.ts";
import { type Mistake, refusalOf } from "./mistake.ts";
import type { WatchedRun } from "./watched-bodies.ts";

const CONFINED =
  "is called in a validator or the function of update(), and could wait for that write forever: read first and then write, both in one db.transaction()";

/** The end of the advice in the message about a bypassing call on a dataset or a collection. */
export const OR_INDEPENDENT = "; if that is intended, use a handle with the option independent: true";

/**
 * Describes the mistake of calling the database directly from a transaction's function.
 *
 * @param instead - The same call made through the transaction, for the advice.
 */
export function bypassOf(run: WatchedRun, instead: string): Mistake {
  const text = `is called in the function of a transaction, but is not part of that transaction: use the function's argument, as in ${instead}`;
  return { code: "mistake.transaction", text: run.isConfined === true ? CONFINED : text };
}

/** The error for a call that bypasses its transaction. The error also fails the transaction's attempt, even if the program catches it. */
export function refusalIn(run: WatchedRun, bypass: Mistake, call: string): TypeError {
  const refusal = noteArrivesTwice(refusalOf(bypass, call));
  run.refusal ??= refusal;
  return refusal;
}
