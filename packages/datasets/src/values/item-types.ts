/* The types in which the calls of a dataset and of a view differ, and the calls of a transaction on either. */
import type { SignalOptions } from "@holdfast/environment";
import type {
  Bytes,
  Change,
  Entry,
  EntryLifetime,
  ItemLifetime,
  ItemRangeOptions,
  LifetimeOptions,
  PutOptions,
  DatasetScanOptions as ScanOptions,
  WatchEvent,
  WriteOptions,
} from "@holdfast/item-store/internal";

/** The types of the calls on items. */
export interface ItemTypes {
  readonly key: Bytes;
  /** A value as it is written, and as it is read. */
  readonly given: unknown;
  readonly found: unknown;
  readonly change: LifetimeOptions & { readonly key: Bytes };
  readonly entry: unknown;
  readonly event: unknown;
}

/** The types of a dataset. Keys and values are bytes, and text stands for its UTF-8. */
export interface ByteTypes extends ItemTypes {
  readonly given: Bytes;
  readonly found: Uint8Array;
  readonly change: Change;
  readonly entry: Entry;
  readonly event: WatchEvent;
}

/** The types of a view. */
export interface EncodedTypes<T> extends ItemTypes {
  readonly key: string;
  readonly given: T;
  readonly found: T;
  readonly change: EncodedChange<T>;
  readonly entry: EncodedEntry<T>;
  readonly event: WatchEvent<string, T>;
}

/** One item of a view. */
export interface EncodedEntry<T> extends EntryLifetime {
  readonly key: string;
  readonly value: T;
}

/** One change in a batch of a view: a put if it has a value, and a deletion otherwise. */
export interface EncodedChange<T> extends LifetimeOptions {
  readonly key: string;
  readonly value?: T | undefined;
}

/** `{ signal }`. A number is accepted and ignored, because `keys.map(transaction.get)` passes an index as the second argument. */
export type PartOptions = SignalOptions | number;

/** The operations of a transaction on one dataset. Calls take effect in the order in which they are made, and each sees the earlier writes. */
export interface TransactionCalls<T extends ItemTypes> {
  get(key: T["key"], options?: PartOptions): Promise<T["found"] | undefined>;
  /** Reads `keys` concurrently, and returns their values in the same order. Await the result before writing any of these keys. */
  getMany(keys: readonly T["key"][], options?: PartOptions): Promise<(T["found"] | undefined)[]>;
  put(key: T["key"], value: T["given"], options?: PutOptions): void;
  delete(key: T["key"], options?: PartOptions): void;
  /**
   * Iterates over items in key order, including this transaction's writes before the first `next`. The transaction depends on the range up to the
   * last item consumed, or on the whole range if the loop reaches the end. It commits only if no other item has appeared in that range.
   */
  scan(options?: ScanOptions): AsyncGenerator<T["entry"], void, void>;
  /** Counts the items that a scan with these options would return. */
  count(options?: ItemRangeOptions): Promise<number>;
  /** Deletes the items that a scan would find, and resolves with their number. */
  deleteRange(options: ItemRangeOptions): Promise<number>;
  /** Like `Dataset.increment`. */
  increment(key: T["key"], by?: number, options?: WriteOptions): Promise<number>;
  /** Returns the remaining lifetime of an item, or undefined if the key does not exist. */
  lifetime(key: T["key"], options?: PartOptions): Promise<ItemLifetime | undefined>;
}

/** A transaction in a dataset. */
export type TransactionPart = TransactionCalls<ByteTypes>;

/** A transaction in a view. */
export type EncodedTransaction<T> = TransactionCalls<EncodedTypes<T>>;
