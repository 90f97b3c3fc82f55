/*
 * The options of rollbacks and clones, and what both need of their member.
 */
import type { Key } from "@holdfast/wire-format";
import type { IdentityOptions } from "./past.ts";

/** What a rollback or a clone has written so far. Nothing of it is visible before the call ends. */
export interface RestoreProgress {
  /** Items, deletions included. */
  readonly itemCount: number;
  /** Bytes of their keys and values. */
  readonly sizeBytes: number;
}

/** Options of a clone. */
export interface CloneOptions extends IdentityOptions {
  /** Called after each page of items. If it throws, the call fails without effect. */
  readonly onProgress?: ((progress: RestoreProgress) => void) | undefined;
}

/** Options of a rollback. */
export interface RollbackOptions extends CloneOptions {
  /** Also makes the dataset a receiving one, the reverse of `promote`: it then takes streams that build on the snapshot, and no writes. */
  readonly demote?: boolean | undefined;
}

/** An item or a deletion, under a key of the store. */
export interface RunItem {
  readonly key: Key;
  readonly value: Uint8Array | undefined;
}

/** A run that is being written. */
export interface RunSink {
  /** The number in all its keys. */
  readonly dataset: bigint;
  /** Adds items whose keys rise. */
  write(items: Iterable<RunItem>): Promise<void>;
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
  /** Writes the run. For a rollback all writes to the dataset are in the manifest by then, and no more follow. */
  readonly fill: (sink: RunSink) => Promise<void>;
}
