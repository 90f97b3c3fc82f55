/* The handle of a collection. The package `collection` has its records and indexes; the database adds what every dataset has. */
import type {
  CollectionMigration,
  CollectionRehearsal,
  CollectionWorkOptions,
  IndexDeclarations,
  KnownIndexes,
  RecordReader,
  Records,
  RecordSchema,
  RecordWriter,
} from "@holdfast/collection";
import type { IndependenceOptions } from "@holdfast/datasets";
import type { SignalOptions } from "@holdfast/environment";
import type { SnapshotInfo, Watcher, WatchEvent } from "@holdfast/item-store/internal";
import type { KeyWatchOptions } from "../items/items.ts";
import type { DurabilityOptions } from "../calls/options.ts";
import type { Joinable } from "../transactions/transaction-types.ts";

/** What a program declares for one collection. Without `validator`, `migrations` and `indexes`, it has the list of the last such call. */
export interface CollectionDeclaration<T = unknown, Indexes = IndexDeclarations<T>>
  extends DurabilityOptions, IndependenceOptions {
  /** Gives the type of the records, and validates each write of this handle. A record is stored as it is given, or refused, also for an unknown field. */
  readonly validator?: RecordSchema<unknown, T> | undefined;
  /** All migrations of the collection, oldest first. The unfinished ones are rehearsed, and then run together. Their result must pass the validator. */
  readonly migrations?: readonly CollectionMigration[] | undefined;
  /** The indexes that this program needs. Missing ones are built, and others stay. */
  readonly indexes?: Indexes | undefined;
  /** If true, the handle reads and writes records of any shape, whatever migrations have run. That is meant for tools. */
  readonly anyShape?: boolean | undefined;
  /** If false, a missing collection is not created. Default true. */
  readonly create?: boolean | undefined;
  /** Records have no other encoding. It must be named if `open` has a codec, which does not apply to them. */
  readonly encoding?: "structured" | undefined;
}

/** How to open a collection. */
export interface CollectionOptions<T = unknown, Indexes = IndexDeclarations<T>>
  extends CollectionDeclaration<T, Indexes>, CollectionWorkOptions {}

/** How to open several collections. */
export interface CollectionsOptions extends CollectionWorkOptions {
  /** If true, the call ends after the rehearsals, and writes nothing. */
  readonly dryRun?: boolean | undefined;
}

/** The type of the records that a declaration gives. */
export type RecordOf<Declaration> =
  Declaration extends Pick<CollectionDeclaration<infer T>, "validator">
    ? unknown extends T
      ? Record<string, unknown>
      : T
    : Record<string, unknown>;

/** The indexes that a declaration gives. */
export type IndexesOf<Declaration> = Declaration extends { readonly indexes: infer Own extends KnownIndexes }
  ? Own
  : IndexDeclarations<RecordOf<Declaration>>;

/** The declarations of several collections, by their names. The fields of each index are checked against the collection's validator. */
export type CollectionDeclarations<All> = {
  readonly [Name in keyof All]: All[Name] & CollectionDeclaration<RecordOf<All[Name]>>;
};

/** The results of a dry run of several collections. */
export type CollectionRehearsals<All> = { [Name in keyof All]: CollectionRehearsal };

/** The options that only try a release. */
export interface DryRunOptions<T = unknown, Indexes = IndexDeclarations<T>> extends CollectionOptions<
  T,
  Indexes
> {
  /** The call ends after the rehearsal, and writes nothing. */
  readonly dryRun: true;
}

/** A dataset of records whose indexes the database keeps. */
export interface Collection<T = Record<string, unknown>, Indexes extends KnownIndexes = IndexDeclarations<T>>
  extends Records<T, Indexes>, Joinable<RecordWriter<T, Indexes>> {
  /** Reports every change of a record by any process, as the watch of a dataset does. */
  watch(options?: KeyWatchOptions): Watcher<WatchEvent<string, T>>;
  /** Takes a named snapshot of the records, together with the indexes. */
  snapshot(name: string, options?: SignalOptions): Promise<SnapshotInfo>;
  /** The snapshots, oldest first. */
  snapshots(options?: SignalOptions): Promise<readonly SnapshotInfo[]>;
  /** A handle for reading a snapshot, by the indexes that it has. */
  at(snapshot: string): RecordReader<T, Indexes>;
  /** Returns to the records, indexes and migrations of a snapshot, and then runs the listed migrations and builds the declared indexes that it lacks. */
  rollback(snapshot: string, options?: SignalOptions): Promise<void>;
  /** Permanently deletes a snapshot. */
  destroySnapshot(name: string, options?: SignalOptions): Promise<void>;
}
