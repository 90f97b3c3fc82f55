/*
 * The options of rollbacks and clones, and what both need of their member.
 */
import type { Key } from "@holdfast/wire-format";
import type { IdentityOptions } from "./past.ts";

/** The amount of data that a rollback or a clone has written so far. The data is not visible until the call completes. */
export interface RestoreProgress {
  /** The number of items, including deletions. */
  readonly itemCount: number;
  /** The total size of the keys and values, in bytes. */
  readonly sizeBytes: number;
}

/** Options of a clone. */
export interface CloneOptions extends IdentityOptions {
  /** Called after each page of items. If it throws, the call fails without effect. */
  readonly onProgress?: ((progress: RestoreProgress) => void) | undefined;
}

/** Options of a rollback. */
export interface RollbackOptions extends CloneOptions {
  /** Also turns the dataset into a replica, the reverse of `promote`. It then accepts streams based on the snapshot, and rejects writes. */
  readonly demote?: boolean | undefined;
}

/** An item or a deletion, under a key of the store. */
export interface SortedRunItem {
  readonly key: Key;
  readonly value: Uint8Array | undefined;
}

/** Receives the sorted items (the run) of a rollback or a clone. */
export interface SortedRunSink {
  /** The id of the dataset, which is part of every key in the run. */
  readonly dataset: bigint;
  /** Adds items, which must be in ascending key order. */
  write(items: Iterable<SortedRunItem>): Promise<void>;
}

/** A rollback or a clone. */
export interface Restore {
  readonly source: { readonly id: bigint; readonly name: string };
  readonly snapshot: string;
  readonly guid: string;
  /** Undefined for a rollback. */
  readonly cloneName: string | undefined;
  readonly isDemotion: boolean;
  readonly signal: AbortSignal | undefined;
  /** Writes the run. In a rollback, the manifest already has all writes to the dataset at this point, and no further writes follow. */
  readonly fill: (sink: SortedRunSink) => Promise<void>;
}
