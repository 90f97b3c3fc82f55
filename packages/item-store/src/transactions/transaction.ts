/* The interfaces of a store's transaction. */
import type { Cancel, MaybePromise } from "@holdfast/environment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import type { Durability, Operation } from "../types/operation.ts";
import type { ScanItem } from "../types/items.ts";
import type { AttemptWeight } from "../metering/pending-calls.ts";
import type { ReadView } from "../scans/read-view.ts";
import type { Scan } from "../scans/scan.ts";

/** Attempts before a transaction gives up. */
export const TRANSACTION_ATTEMPTS_MAX = 32;

/** The maximum number of keys and ranges that one transaction may read. */
export const TRANSACTION_READS_MAX = 65_536;

/** The operations available to the body of a transaction. The body may run several times, so it should have no other side effects. */
export interface Transaction {
  /** The value of `key`, own writes included; undefined if absent. */
  get(key: Key): Promise<Uint8Array | undefined>;
  /** Writes at commit. */
  put(key: Key, value: Uint8Array, durability?: Durability): void;
  /** Deletes at commit. */
  del(key: Key, durability?: Durability): void;
}

/** A transaction whose reads respect item lifetimes. It commits only while the items returned by those reads are still alive. */
export interface LivingTransaction extends Transaction {
  /** Like {@link Transaction.get}, but undefined for an item whose lifetime has ended. */
  getLiving(key: Key): Promise<Uint8Array | undefined>;
  /** The unexpired items of a range within one dataset, including the transaction's own writes so far. */
  scanLiving(scan: TransactionScan): TransactionCursor<ScanItem>;
  /** Lets this attempt commit on a full volume, by using the space that is reserved for deletions. */
  useReserve(): void;
  /** Makes the writes of a request a part of the commit (D51). The request is the value. */
  enclose?(request: Operation): void;
  /** Lets watches report each write of this attempt, and not only the last one of each key. */
  keepEachWrite(): void;
  /**
   * Lets this attempt commit within the given reservations, ahead of the member's other operations, which may be
   * waiting for them.
   */
  goAlone(outerReservations?: readonly bigint[]): void;
  /** The ids of this attempt's reservation, and of those of its enclosing transactions. */
  reservations(): readonly bigint[];
}

/**
 * A {@link LivingTransaction} for the port of a dataset: keys and values are neither checked nor copied, and a value in
 * memory is returned synchronously.
 */
export interface TrustingTransaction extends Omit<LivingTransaction, "get" | "getLiving"> {
  get(key: Key): MaybePromise<Uint8Array | undefined>;
  getLiving(key: Key): MaybePromise<Uint8Array | undefined>;
  /** Counts the keys that the attempt reads and writes. */
  weight?: AttemptWeight | undefined;
}

/** A scan within a transaction. */
export interface TransactionScan extends Pick<Scan, "isReverse" | "signal"> {
  readonly range: KeyRange;
  readonly limit: number;
}

/** Reads a range in a transaction, a page at a time. One call at a time. */
export interface TransactionCursor<T> {
  /** Returns the next page, which is empty at the end and must not be modified. All items of the previous page then count as consumed. */
  read(): Promise<readonly T[]>;
  /** Records that the transaction's body has consumed the first `count` items of the current page. */
  take(count: number): void;
  close(): Promise<void>;
}

/** A read view of a range of keys. The bodies must not read outside that range. */
export interface ReadViewReader {
  readonly readView: ReadView;
  readonly read: <R>(run: (transaction: TrustingTransaction) => Promise<R>) => Promise<R>;
  readonly release: Cancel;
}
