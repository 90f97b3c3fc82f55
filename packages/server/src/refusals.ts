/* Refusals: the error codes with which the server answers requests that it cannot carry out. */
import { CompactionRefusedError } from "@holdfast/compaction";
import { HoldfastError, isRangeError } from "@holdfast/environment";
import { MessageError } from "@holdfast/wire-format";
import { Refusal, NotGrantedError, NoSpaceError } from "@holdfast/volume/internal";

/** A request that the server refuses, with the code to send. */
export class RefusedError extends HoldfastError<"ERR_HOLDFAST_REFUSED", { readonly refusal: number }> {
  static override readonly name: string = "RefusedError";

  constructor(refusal: number, why: string) {
    super("ERR_HOLDFAST_REFUSED", "protocol", why, { refusal });
  }
}

/** The refusal code for an error. */
export function refusalFor(error: unknown): number {
  if (error instanceof RefusedError) return error.facts.refusal;
  if (error instanceof NoSpaceError)
    return error.code === "ERR_HOLDFAST_NO_SPACE" ? Refusal.noSpace : Refusal.quarantined;
  if (error instanceof NotGrantedError) return Refusal.notYours;
  if (error instanceof CompactionRefusedError) return Refusal.resultRefused;
  return error instanceof MessageError || isRangeError(error) ? Refusal.malformed : Refusal.internal;
}
