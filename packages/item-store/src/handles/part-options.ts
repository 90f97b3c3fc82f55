/*
 * The options of a transaction's calls on single keys.
 */
import { cancellable, checkLive, signalOf } from "@holdfast/environment/internal";
import type { PartOptions } from "../types/transaction-part.ts";

/** The signal in the options of a call. */
export function partSignalOf(given: PartOptions | undefined): AbortSignal | undefined {
  return typeof given === "number" ? undefined : signalOf(given);
}

/**
 * Runs a read with the signal in these options. A read that is cancelled in flight may still count among the
 * transaction's reads.
 */
export function readWith<T>(given: PartOptions | undefined, read: () => Promise<T>): Promise<T> {
  const signal = partSignalOf(given);
  if (signal === undefined) return read();
  checkLive(signal, "the read");
  return cancellable(read(), signal, "the read");
}
