/* The calls on items, declared once. A dataset, a view and a client's dataset implement them, so the compiler finds a missing one. */
import type { SignalOptions } from "@holdfast/environment";
import type { Bytes, Change, Entry, ItemRangeOptions, ScanOptions } from "../types/items.ts";
import type { ItemLifetime, PutOptions, WriteOptions } from "../types/lifetimes.ts";
import type { Watcher, WatchOptions } from "../types/watch.ts";
import type { TransactionPart } from "../types/transaction-part.ts";

/** The types in which the implementations differ. */
export interface ItemTypes {
  readonly key: unknown;
  /** A value as it is written, and as it is read. */
  readonly given: unknown;
  readonly found: unknown;
  readonly change: unknown;
  readonly entry: unknown;
  readonly watcher: unknown;
  readonly transaction: unknown;
}

/** The calls. `Dataset` documents each. */
export interface ItemCalls<T extends ItemTypes> {
  get(key: T["key"], options?: SignalOptions): Promise<T["found"] | undefined>;
  getMany(keys: readonly T["key"][], options?: SignalOptions): Promise<(T["found"] | undefined)[]>;
  lifetime(key: T["key"], options?: SignalOptions): Promise<ItemLifetime | undefined>;
  scan(options?: ScanOptions): AsyncGenerator<T["entry"], void, void>;
  count(options?: ItemRangeOptions): Promise<number>;
  watch(options?: WatchOptions): T["watcher"];
  put(key: T["key"], value: T["given"], options?: PutOptions): Promise<void>;
  delete(key: T["key"], options?: SignalOptions): Promise<void>;
  batch(changes: readonly T["change"][], options?: SignalOptions): Promise<void>;
  compareAndSet(
    key: T["key"],
    expected: T["given"] | undefined,
    value: T["given"] | undefined,
    options?: PutOptions,
  ): Promise<boolean>;
  increment(key: T["key"], by?: number, options?: WriteOptions): Promise<number>;
  deleteRange(options: ItemRangeOptions): Promise<number>;
  transaction<R>(run: (transaction: T["transaction"]) => Promise<R>, options?: SignalOptions): Promise<R>;
}

/** The types of the calls on items in bytes. */
export interface ByteTypes {
  readonly key: Bytes;
  readonly given: Bytes;
  readonly found: Uint8Array;
  readonly change: Change;
  readonly entry: Entry;
  readonly watcher: Watcher;
  readonly transaction: TransactionPart;
}

/** The calls on items in bytes, with the two reads that save copies and promises. */
export interface ByteCalls extends ItemCalls<ByteTypes> {
  /** The name under which the dataset was opened. */
  readonly name: string;
  view<T>(key: Bytes, read: (value: Uint8Array | undefined) => T, options?: SignalOptions): Promise<T>;
  pages(options?: ScanOptions): AsyncGenerator<readonly Entry[], void, void>;
}
