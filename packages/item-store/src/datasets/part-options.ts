/*
 * The options of a transaction's calls on single keys.
 */
import { cancellable, type Cancellation, checkLive, signalOf } from "@holdfast/environment/internal";

/** `{ signal }`. A number is accepted and ignored, because `keys.map(transaction.get)` passes an index as the second argument. */
export type PartOptions = Cancellation | number;

/** The signal of such a call. */
export function partSignalOf(given: PartOptions | undefined): AbortSignal | undefined {
  return typeof given === "number" ? undefined : signalOf(given);
}

/** Makes a read under these options. One that was cancelled on its way may still count among the transaction's reads. */
export function readWith<T>(given: PartOptions | undefined, read: () => Promise<T>): Promise<T> {
  const signal = partSignalOf(given);
  if (signal === undefined) return read();
  checkLive(signal, "the read");
  return cancellable(read(), signal, "the read");
}
