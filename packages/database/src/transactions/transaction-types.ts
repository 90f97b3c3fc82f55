/* The interfaces between a transaction and its participants: datasets, their limits, and queues. */
import type { SignalOptions } from "@holdfast/environment";
import type { Codec, EncodedEntry } from "@holdfast/datasets/internal";
import type {
  DatasetIdentity,
  DatasetPort,
  Durability,
  EnclosedCall,
  ItemLifetime,
} from "@holdfast/item-store/internal";
import type { CallChecks } from "@holdfast/mistakes";
import type { Lasting } from "@holdfast/volume-node";
import type { DatasetEncoding } from "../items/dataset-encoding.ts";
import type { LaterWork } from "./later-work.ts";
import type { CountOptions, KeyRangeOptions, PageOptions, SetOptions, WhenFull } from "../calls/options.ts";
import type { CallLine } from "../order/call-line.ts";
import type { Scope } from "../handle/scope.ts";

/** The reads and writes of a transaction in one dataset. They take effect in the order of the calls, and each call sees the earlier writes. */
export interface Transaction<T = unknown> {
  get<Value extends T = T>(key: string, options?: SignalOptions): NoInfer<Promise<Value | undefined>>;
  get<_ extends T = T>(key: string, options?: SignalOptions): Promise<T | undefined>;
  getMany<Value extends T = T>(
    keys: readonly string[],
    options?: SignalOptions,
  ): NoInfer<Promise<(Value | undefined)[]>>;
  getMany<_ extends T = T>(keys: readonly string[], options?: SignalOptions): Promise<(T | undefined)[]>;
  has(key: string, options?: SignalOptions): Promise<boolean>;
  /** Returns the remaining lifetime of an item, or undefined if the key does not exist. */
  lifetime(key: string, options?: SignalOptions): Promise<ItemLifetime | undefined>;
  /** Iterates over items in key order. If another writer adds an item to the part of the range that was read, the transaction runs again. */
  scan<Value extends T = T>(
    options?: KeyRangeOptions,
  ): NoInfer<AsyncGenerator<EncodedEntry<Value>, void, void>>;
  scan<_ extends T = T>(options?: KeyRangeOptions): AsyncGenerator<EncodedEntry<T>, void, void>;
  page<Value extends T = T>(options: PageOptions): NoInfer<Promise<EncodedEntry<Value>[]>>;
  page<_ extends T = T>(options: PageOptions): Promise<EncodedEntry<T>[]>;
  /** Like `scan`, but yields only the keys, and decodes no value. */
  keys(options?: KeyRangeOptions): AsyncGenerator<string, void, void>;
  count(options?: KeyRangeOptions): Promise<number>;
  put(key: string, value: T, options?: SetOptions): void;
  delete(key: string, options?: SignalOptions): void;
  increment(key: string, by?: number, options?: CountOptions): Promise<number>;
  deleteRange(options: KeyRangeOptions): Promise<number>;
  /** Returns a view of this transaction for another dataset, a collection or a queue of the same database. */
  in<Calls>(other: Joinable<Calls>): Calls;
  /** Calls `run` as a part of this transaction. If `run` throws after a write, the whole transaction fails, even if the error is caught. */
  transaction<R>(run: (transaction: Transaction<T>) => R | Promise<R>, options?: SignalOptions): Promise<R>;
}

/** A database, a dataset or a transaction, for a helper that takes any of them. It has the calls of `Transaction` except `in`. Await its writes. */
export interface ItemsHandle<T = unknown> extends Omit<Transaction<T>, "put" | "delete" | "in"> {
  put(key: string, value: T, options?: SetOptions): void | Promise<void>;
  delete(key: string, options?: SignalOptions): void | Promise<void>;
}

/** The internal state through which a handle reads and writes its dataset. */
export interface DatasetParts {
  readonly scope: Scope;
  readonly dataset: Lasting<DatasetPort>;
  readonly identity: DatasetIdentity;
  readonly line: CallLine;
  /** The durability with which `dataset` writes. */
  readonly durability: Durability;
  /** Present for a handle of a program, which keeps to the encoding that its dataset has recorded. */
  readonly recorded?: DatasetEncoding | undefined;
  /** True for the values of a write that were encoded before the handle knew that record. */
  readonly isGuessed?: boolean;
  /** True for the handle that `open` returns, which a program may take for the whole database. */
  readonly isDatabase?: boolean;
}

/** The internal state of a dataset's handle, including the codec of its values and its size limit. */
export interface ItemsParts<T> extends DatasetParts {
  readonly encoding: Codec<T>;
  readonly limit?: Limit | undefined;
  /**
   * The checks for likely mistakes in a program's calls. Absent for the handles that Holdfast and its adapters use
   * themselves.
   */
  readonly checks?: CallChecks | undefined;
  /** Tells commands the encoding. It is called when the program writes, scans or watches values. */
  readonly onDecodedUse?: (() => void) | undefined;
}

/** Returns the view of the current transaction for a dataset. */
export type Within = <T>(parts: ItemsParts<T>) => Transaction<T>;

/** A dataset's limit, and how much of it is used. */
export interface DatasetUsage {
  readonly limitBytes: number;
  readonly whenFull: WhenFull;
  /** The bytes of keys and values, and 128 for each item. */
  readonly usedBytes: number;
}

/** The calls with which a handle enforces the size limit of a dataset. */
export interface Limit {
  /** The same dataset with values as bytes, for reading. */
  readonly items: ItemsParts<Uint8Array>;
  /**
   * Returns the shard of the dataset's usage counter that a transaction updates. "other" picks a new shard, after a
   * possible conflict on the last one.
   */
  shard(choice: "same" | "other"): number;
  /**
   * Charges the written keys to the limit.
   * @throws `NoRoomSignal` if they do not fit.
   */
  count(within: Within, keys: readonly string[], shard: number): Promise<void>;
  /** Counts all items of the dataset against its size limit afresh, and then trims the dataset to that limit. */
  recount(signal: AbortSignal | undefined): Promise<void>;
  usage(signal: AbortSignal | undefined): Promise<DatasetUsage | undefined>;
}

/**
 * The key of the method by which a dataset, a collection or a queue joins a transaction. `transaction.in(other)` calls
 * that method.
 */
export const JOIN: unique symbol = Symbol("join");

/** A database, a dataset or a queue. `Calls` is the type that `in` returns for it: a `Transaction`, or a `QueueTransaction`. */
export interface Joinable<Calls> {
  [JOIN](joining: Joining): Calls;
}

/** The running transaction, as a dataset, collection or queue sees it when it joins by `transaction.in(other)`. */
export interface Joining {
  /**
   * Returns this transaction's calls for the dataset of `parts`.
   * @throws TypeError, which shows `handle`, if that dataset is in another database.
   */
  in<T>(parts: ItemsParts<T>, handle: object): Transaction<T>;
  /** Makes the run wait for all writes to a dataset that were called before the transaction, whatever their keys. @internal */
  afterWrites(parts: DatasetParts): void;
  /** Encloses a request for the procedure in the commit. It is ordered like a write of `keys`. @internal */
  enclose(parts: DatasetParts, keys: readonly string[], call: EnclosedCall): void;
  readonly later: LaterWork;
}
