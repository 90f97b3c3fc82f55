/* What a collection needs from a database: reads and transactions on one dataset, with text keys and values in bytes. */
import type { Cancel, SignalOptions } from "@holdfast/environment";
import type { Bytes, Codec, EncodedEntry, ItemLifetime } from "@holdfast/item-store/internal";
import type { RecordRange } from "./types.ts";

/** An item of the dataset: a record, an entry of an index, or the definitions. */
export type Item = EncodedEntry<Uint8Array>;

/** The reads of a dataset, a snapshot or a transaction. */
export interface Reads {
  get(key: string, options?: SignalOptions): Promise<Uint8Array | undefined>;
  lifetime(key: string, options?: SignalOptions): Promise<ItemLifetime | undefined>;
  scan(range: RecordRange): AsyncGenerator<Item, void, void>;
  count(range: RecordRange): Promise<number>;
}

/** The calls of a transaction. */
export interface Writes extends Reads {
  put(key: string, value: Bytes, options?: { readonly expiresAtMs: number | undefined }): void;
  delete(key: string): void;
}

/** Runs a body, perhaps several times. Its result or its error counts only if all its reads were of one moment. */
export type Runner<Calls> = <R>(body: (items: Calls) => Promise<R>, options?: SignalOptions) => Promise<R>;

/** One moment that can be read for any length of time. */
export interface Moment {
  readonly read: Runner<Reads>;
  release(): void;
}

/** A query with a value of another type than the index holds; a path through an array; a schema that changes its own result; a thrown value that is no error. */
export type WarningCode = `mistake.${"type" | "index" | "schema"}` | "migration.failed";

/** The facts about a collection that do not depend on the way to its items. */
export interface Subject {
  readonly name: string;
  /** The encoding of records. */
  readonly codec: Codec<unknown>;
  /** The clock by which items expire. */
  wallMs(): number;
  /** Tells the programmer; by default in a warning of the process. Each function is told of each cause once. */
  readonly warn?: ((code: WarningCode, text: string) => void) | undefined;
  /** Stands for the run of a program's transaction, if the items are reached through one. */
  readonly attempt?: object | undefined;
}

/** A way to read a collection. */
export interface ReadAccess extends Subject {
  /** Surrounds each call of a program, so that the database can check and trace it. `work` must begin before this returns. */
  call<R>(name: string, options: object | undefined, work: () => Promise<R>): Promise<R>;
  /** Runs reads of records. Each sees the earlier writes of its keys. */
  direct<R>(body: (items: Reads) => Promise<R>): Promise<R>;
  /** Runs reads that see all earlier writes, but need no common moment. */
  loosely<R>(body: (items: Reads) => Promise<R>, options?: SignalOptions): Promise<R>;
  readonly read: Runner<Reads>;
  /** Absent in a transaction, which is one moment itself. Its scans do not see its later writes. */
  readonly takeMoment?: ((options: SignalOptions) => Promise<Moment>) | undefined;
}

/** What the database needs to know to order a write, and to let it share a commit. */
export interface WritePlan extends SignalOptions {
  /** The keys of the records' items. */
  readonly keys: readonly string[];
  readonly sizeBytes: number;
  /** A slow write waits for code of the program, so it shares a commit only with slow writes of its key. */
  readonly kind: "put" | "delete" | "slow";
}

/** A way to read and write records. */
export interface WriteAccess extends ReadAccess {
  /** Runs a body in a transaction, after the earlier calls on its keys. An error of the body must fail that transaction. */
  write<R>(body: (items: Writes) => Promise<R>, plan: WritePlan): Promise<R>;
  /** Runs code of the program that a write waits for, and refuses its calls on collections, which could wait for that write. */
  confine<R>(work: () => R | Promise<R>): R | Promise<R>;
}

/** A way to do long work on a collection. */
export interface Store extends Subject {
  readonly read: Runner<Reads>;
  /** Each body gets a transaction of its own. */
  readonly transact: Runner<Writes>;
  /** Keeps the caches from growing until it is cancelled. A pass reads each record once, and would fill them in vain. */
  holdCaches?(): Cancel | undefined;
}
