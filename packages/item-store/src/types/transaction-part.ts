/* The calls of a transaction on one dataset, as users see them. */
import type { SignalOptions } from "@holdfast/environment";
import type { Bytes, DatasetTransaction, Entry, ItemRangeOptions, ScanOptions } from "./items.ts";
import type { ItemLifetime, PutOptions, WriteOptions } from "./lifetimes.ts";

/** `{ signal }`. A number is accepted and ignored, because `keys.map(transaction.get)` passes an index as the second argument. */
export type PartOptions = SignalOptions | number;

/** The operations of a transaction on one dataset. Calls take effect in the order in which they are made, and each sees the earlier writes. */
export interface TransactionPart extends DatasetTransaction {
  get(key: Bytes, options?: PartOptions): Promise<Uint8Array | undefined>;
  /** Reads `keys` concurrently, and returns their values in the same order. Await the result before writing any of these keys. */
  getMany(keys: readonly Bytes[], options?: PartOptions): Promise<(Uint8Array | undefined)[]>;
  put(key: Bytes, value: Bytes, options?: PutOptions): void;
  delete(key: Bytes, options?: PartOptions): void;
  /**
   * Iterates over items in key order, including this transaction's writes before the first `next`. The transaction depends on the range up to the
   * last item consumed, or on the whole range if the loop reaches the end. It commits only if no other item has appeared in that range.
   */
  scan(options?: ScanOptions): AsyncGenerator<Entry, void, void>;
  /** Counts the items that a scan with these options would return. */
  count(options?: ItemRangeOptions): Promise<number>;
  /** Deletes the items that a scan would find, and resolves with their number. */
  deleteRange(options: ItemRangeOptions): Promise<number>;
  /** Like `Dataset.increment`. */
  increment(key: Bytes, by?: number, options?: WriteOptions): Promise<number>;
  /** Returns the remaining lifetime of an item, or undefined if the key does not exist. */
  lifetime(key: Bytes, options?: PartOptions): Promise<ItemLifetime | undefined>;
}
