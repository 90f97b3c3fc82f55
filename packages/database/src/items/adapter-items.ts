/* What adapters may do with a dataset beyond the public calls. The declarations of `Items` leave these calls out. */
import type { Transaction } from "../transactions/transaction-types.ts";
import type { Items } from "./items.ts";
import type { Updating } from "./writes.ts";

/** The handle of an adapter. */
export interface AdapterItems<T> extends Items<T> {
  /** Runs several calls as one that `close` waits for. */
  asOneCall<R>(work: (items: AdapterItems<T>) => Promise<R>): Promise<R>;
  /** The current time of the clock by which items expire, in milliseconds since 1970. */
  wallMs(): number;
  /** Reads and writes one key in one step, in the order of the calls. `update` may run several times. */
  update<R>(key: string, update: (item: Transaction<T>) => Promise<R>, updating?: Updating): Promise<R>;
}

/**
 * The same dataset without the checks for mistakes, because a program cannot correct the calls of an adapter. The handle records no
 * encoding, so that a program can read the adapter's items in its own.
 */
export function adapterItemsOf<T>(items: Items<T>): AdapterItems<T> {
  return items.unchecked();
}
