/* What a collection needs from a database: reads and transactions on one dataset, with text keys and values in bytes. */
import type { Cancel, SignalOptions, MaybePromise } from "@holdfast/environment/internal";
import type { Bytes, ItemLifetime, RowCursor, WriteSize } from "@holdfast/item-store/internal";
import type { EncodedEntry } from "@holdfast/datasets/internal";
import type { FormatState } from "@holdfast/values";
import type { RecordRange } from "./types.ts";

/** An item of the dataset: a record, an entry of an index, or the definitions. */
export type Item = EncodedEntry<Uint8Array>;

/** The reads of a query. They need no promise if the items are in memory. */
export interface QueryReads {
  get(key: string): MaybePromise<Uint8Array | undefined>;
  getMany(keys: readonly string[]): MaybePromise<(Uint8Array | undefined)[]>;
  page(range: RecordRange & { readonly limit: number }): MaybePromise<Item[]>;
}

/** The reads of a dataset, a snapshot or a transaction. */
export interface Reads extends QueryReads {
  get(key: string, options?: SignalOptions): Promise<Uint8Array | undefined>;
  getMany(keys: readonly string[], options?: SignalOptions): Promise<(Uint8Array | undefined)[]>;
  lifetime(key: string, options?: SignalOptions): Promise<ItemLifetime | undefined>;
  scan(range: RecordRange): AsyncGenerator<Item, void, void>;
  count(range: RecordRange): Promise<number>;
  /** Shows the items of a range where the store's cursor finds them. Only a read view has it. */
  readonly rows?: (range: RecordRange, isPassing: boolean) => RowCursor;
}

/** The calls of a transaction. */
export interface Writes extends Reads {
  put(key: string, value: Bytes, options?: { readonly expiresAtMs: number | undefined }): void;
  delete(key: string): void;
}

/** Runs a body, perhaps several times. A result or an error of the body is passed on only if all its reads saw one consistent state. */
export type BodyRunner<Calls> = <R>(
  body: (items: Calls) => MaybePromise<R>,
  options?: SignalOptions,
) => Promise<R>;

/** A read view, which stays readable until it is released. */
export interface LastingReads {
  readonly read: BodyRunner<Reads>;
  release(): void;
}

/** The facts about a collection that are the same for a handle, a transaction and a snapshot. */
export interface Subject {
  readonly name: string;
  readonly format: FormatState;
  /** The clock by which items expire. */
  wallMs(): number;
  /** Present if the items are reached through a program's transaction. */
  readonly attempt?: Attempt | undefined;
}

/** One run of a program's transaction. */
export interface Attempt {
  /** The size of the records that the body has given, and that wait for their turn. */
  readonly waiting: WriteSize;
  /**
   * Identifies one execution of a transaction's body. All handles of collections within that execution have the same
   * object.
   */
  readonly run: object;
  /** Registers `check` to be called after the body and all its writes. If it throws, the transaction fails. */
  atEnd(check: () => void): void;
}

/** Learns how a query was answered: by which index, and how many entries and records it has read. */
export type QueryTrace = (facts: {
  readonly index: string | undefined;
  readonly entries: number;
  readonly records: number;
}) => void;

/** The operations by which a collection is read. */
export interface ReadAccess extends Subject {
  /** Wraps each call of a program, so that the database can check and trace it. `work` must be started before this returns. */
  call<R>(
    name: string,
    options: object | undefined,
    work: (trace?: QueryTrace) => MaybePromise<R>,
  ): Promise<R>;
  /** Runs reads of records by their keys. Each read sees the earlier writes to its keys. */
  direct<R>(body: (items: Reads) => Promise<R>): Promise<R>;
  /** Runs reads that see all earlier writes, but need not be consistent with each other. */
  loosely<R>(body: (items: Reads) => Promise<R>, options?: SignalOptions): Promise<R>;
  readonly read: BodyRunner<Reads>;
  /** Like `read`, without a transaction if all items are in memory. `body` must call no code of the program. */
  readonly query?: <R>(
    body: (items: QueryReads) => MaybePromise<R>,
    options: SignalOptions,
  ) => MaybePromise<R>;
  /**
   * Takes a read view. Absent in a transaction, which is consistent by itself, and in a client without the disk,
   * where only a single scan is consistent.
   */
  readonly takeReadView?: ((options: SignalOptions) => Promise<LastingReads>) | undefined;
  /** Builds the notes of an index (see `left-out.ts`). Absent where nothing can be written beside a query. */
  readonly makeNotes?: ((index: string) => Promise<void>) | undefined;
  /** Runs several reads as one call that `close` waits for. Absent where `close` does not count reads. */
  readonly asOneCall?: <R>(work: (steps: ReadAccess) => Promise<R>) => Promise<R>;
}

/** What the database needs to know to order a write, and to let it share a commit. */
export interface WritePlan extends SignalOptions {
  /** The dataset keys, with their internal prefix, of the records that the write concerns. */
  readonly keys: readonly string[];
  readonly sizeBytes: number;
  /** A "slow" write waits for code of the program, so it shares a commit only with slow writes of the same key. */
  readonly kind: "put" | "delete" | "slow";
}

/** The operations by which records are read and written. */
export interface WriteAccess extends ReadAccess {
  /** Runs a body in a transaction, after the earlier calls on its keys. An error of the body must fail that transaction. */
  write<R>(body: (items: Writes) => Promise<R>, plan: WritePlan): Promise<R>;
  /** Runs work that writes a range of items in several transactions. It comes after the earlier calls on that range, and before the later ones. */
  inSteps<R>(work: (transact: BodyRunner<Writes>) => Promise<R>, range: RecordRange): Promise<R>;
  /**
   * Runs program code that a write waits for, such as a validator. Calls on collections from that code are refused,
   * because they could deadlock with the write.
   */
  confine<R>(work: () => R | Promise<R>): R | Promise<R>;
}

/** Gives back the bytes that a shelf has kept. Undefined if they were lost. */
export type Reread = () => Promise<Uint8Array | undefined>;

/** Keeps the results of a rehearsal outside the heap, until it is closed or its process ends. It takes nothing before its first use. */
export interface Shelf {
  /** The caller may change `bytes` once this has resolved. */
  keep(bytes: Uint8Array): Promise<Reread>;
  /** It may be called again. */
  close(): Promise<void>;
}

/** What a database provides for the migrations of one collection. */
export interface MigrationHost {
  /** Calls a program's function, which may not write, and may not read these collections. */
  watch(unreadable: ReadonlySet<string>, work: () => unknown): unknown;
  shelf(): Shelf;
}

/** The operations that builds, migrations and checks need. */
export interface CollectionStore extends Subject, Pick<ReadAccess, "read" | "takeReadView"> {
  /** Each body gets a transaction of its own. */
  readonly transact: BodyRunner<Writes>;
  /**
   * Keeps the member's caches from growing until the returned function is called. An index build or a migration reads
   * each record once, so caching them is useless.
   */
  holdCaches?(): Cancel | undefined;
  /**
   * Called between the transactions of an index build or a migration. It lets the volume grow ahead of the writes, and
   * waits while compaction lags behind. Without it, such long work would use up the space that other writers need.
   */
  afterStep?(sizeBytes: number, options: SignalOptions): Promise<void>;
}
