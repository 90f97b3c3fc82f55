/* What the calls of a dataset take and give. */
import type { EntryLifetime, LifetimeOptions } from "./lifetimes.ts";
import type { Key } from "@holdfast/wire-format/internal";

/** A key or a value: bytes, or a string that is encoded as UTF-8. */
export type Bytes = Uint8Array | string;

/** One change in a batch: a value to put, or none to delete. */
export interface Change extends LifetimeOptions {
  readonly key: Bytes;
  /** Absent: the key is deleted. */
  readonly value?: Bytes | undefined;
}

/** One item of a scan. */
export interface Entry extends EntryLifetime {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Which items a scan visits. */
export interface ScanOptions {
  /** First key, included. */
  readonly from?: Bytes;
  /** Last key, included. */
  readonly to?: Bytes;
  /** Selects only the keys that begin with this prefix. */
  readonly prefix?: Bytes;
  /** At most so many items; none by default, as with `Infinity`. */
  readonly limit?: number;
  /** A hint that the caller may stop after so many items: the scan need not read more at its first step. */
  readonly expectedItems?: number;
  /** If true, the items are returned in descending key order. */
  readonly reverse?: boolean;
  /** Another spelling of `reverse`. */
  readonly isReverse?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** What a transaction may do; see {@link Dataset.transaction}. */
export interface DatasetTransaction {
  get(key: Bytes): Promise<Uint8Array | undefined>;
  put(key: Bytes, value: Bytes, options?: LifetimeOptions): void;
  delete(key: Bytes): void;
}

/** An item that a scan found: the caller's own, though the items of a page share memory. */
export interface ScanItem {
  readonly key: Key;
  readonly value: Uint8Array;
}
