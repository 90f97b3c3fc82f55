/* The argument and result types of a dataset's calls. */
import type { EntryLifetime, LifetimeOptions } from "./lifetimes.ts";
import type { Key } from "@holdfast/wire-format/internal";

/** A key or a value: bytes, or a string that is encoded as UTF-8. */
export type Bytes = Uint8Array | string;

/** One change in a batch: a put if it has a value, and a deletion otherwise. */
export interface Change extends LifetimeOptions {
  readonly key: Bytes;
  /** The value to write. If it is undefined, the key is deleted. */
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
  /** The maximum number of items. Default: `Infinity`. */
  readonly limit?: number;
  /** A hint that the caller may stop after this many items, so the first read of the scan need not fetch more. */
  readonly expectedItems?: number;
  /** If true, the items are returned in descending key order. */
  readonly reverse?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** An item returned by a scan. It belongs to the caller, but the items of one page share memory. */
export interface ScanItem {
  readonly key: Key;
  readonly value: Uint8Array;
}

/** The items that a call counts or deletes. */
export interface ItemRangeOptions extends ScanOptions {
  /** Called after each page, with the number of items so far. */
  readonly onProgress?: ((count: number) => void) | undefined;
}

/** The items of one dataset that were stored in a damaged part of the volume. */
export interface LostItems {
  /** The lost keys that are known, in key order. */
  readonly keys: readonly Uint8Array[];
  /** An upper bound on the number of further lost items or deletions, whose keys are unknown. */
  readonly unknownCount: number;
  /** True if there were too many keys to list. Any key in the range may then be missing. */
  readonly isWholeRange?: boolean;
  /** The damage affects only keys between `from` and `to`, inclusive. If a bound is absent, the range extends to that end of the dataset. */
  readonly from?: Uint8Array | undefined;
  readonly to?: Uint8Array | undefined;
}
