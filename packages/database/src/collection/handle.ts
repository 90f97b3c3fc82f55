/* Makes the handle of a collection from the accessors of its items, for a member and for a client. */
import type { CollectionWorkOptions } from "@holdfast/collection";
import { MigrationPendingError } from "@holdfast/collection/errors";
import {
  checkDeclared,
  checkSchema,
  checkStoredArrays,
  type Declaration,
  declaredOf,
  declareIndexes,
  decodeRecord,
  migrationsOf,
  packerOf,
  type ReadAccess,
  readIndexes,
  recordKeyOf,
  RecordReader,
  Records,
  RECORDS,
  redeclarer,
  runMigrations,
  type Store,
  unfinishedOf,
  WORK_OPTIONS,
  type WriteAccess,
} from "@holdfast/collection/internal";
import { checkBoolean, type OptionChecks, optionsOf, signalOf } from "@holdfast/environment/internal";
import { type Codec, DecodedWatcher, type Watcher, type WatchEvent } from "@holdfast/item-store/internal";
import { type KeyWatchOptions, WATCH_OPTIONS } from "../items.ts";
import { checkedLater, DURABILITY_OPTIONS } from "../options.ts";
import { repeatAfter } from "../remedies.ts";
import type { JOIN } from "../transaction-types.ts";
import type { Collection, CollectionOptions } from "./types.ts";

const COLLECTION_OPTIONS: OptionChecks<CollectionOptions> = {
  validator: checkSchema,
  migrations: checkedLater,
  indexes: checkedLater,
  create: checkBoolean,
  independent: checkBoolean,
  ...DURABILITY_OPTIONS,
  ...WORK_OPTIONS,
};

const NO_SCHEMA =
  'options has no "schema": pass it as validator, which checks records and converts nothing. Convert before each write, as in put(key, schema.parse(input)); take conversions that change their own result, such as a hash, out of the validator; and add a migration that sets the defaults which stored records lack';

/** A codec that passes bytes through unchanged, because a collection encodes its items itself. */
export const AS_ENCODED: Codec<Uint8Array> = { encode: (value) => value, decode: (bytes) => bytes };

/** The methods of a collection that are passed on to its dataset. */
export interface DatasetCalls extends Pick<
  Collection,
  "snapshot" | "snapshots" | "destroySnapshot" | "rollback"
> {
  watch(options: KeyWatchOptions): Watcher<WatchEvent<string>>;
}

/** The accessors of one collection's items. */
interface Accessors {
  readonly store: Store & WriteAccess;
  /**
   * Access for the transactions of long work, such as a migration. They run within a call that `close` already waits
   * for (`asOneCall`), or while the collection is opened.
   */
  readonly steps: Store & WriteAccess;
  /** Runs work that `close` waits for. */
  readonly asOneCall: <R>(work: () => Promise<R>) => Promise<R>;
  /** Bypasses the call order, for work that pending writes wait for. */
  readonly unordered: Store;
  readonly items: DatasetCalls;
  readonly at: (snapshot: string) => ReadAccess;
}

/** The options for opening a collection, after validation. */
interface Opening extends Omit<CollectionOptions, "indexes" | "migrations"> {
  readonly indexes: ReturnType<typeof declaredOf>;
  readonly migrations: ReturnType<typeof migrationsOf>;
}

/**
 * A newly opened collection: its handle, still without the method by which it joins a transaction, and its declared
 * indexes and checks, which its writers within transactions will share.
 */
interface Opened {
  readonly handle: Records & Omit<Collection<unknown>, keyof Records | typeof JOIN>;
  readonly declaration: Declaration;
}

/** Checks all options before anything is created. */
export function openingOf(options: CollectionOptions | undefined): Opening {
  if (Object(options).schema !== undefined) throw new TypeError(NO_SCHEMA);
  const own = optionsOf(options, COLLECTION_OPTIONS);
  return { ...own, indexes: declaredOf(own.indexes), migrations: migrationsOf(own.migrations) };
}

/** Runs the migrations and builds the indexes that the collection lacks, unless the handle only reads. */
export async function openOver(
  accessors: Accessors,
  own: Opening & { readonly isReadOnly: boolean },
): Promise<Opened> {
  const [{ steps: store }, { indexes, isReadOnly }] = [accessors, own];
  const packer = packerOf(store, own.validator);
  const prepare = async (options: CollectionWorkOptions): Promise<void> => {
    const migrations = await unfinishedOf(store, own.migrations, options);
    // The declared indexes are checked before the migrations, so that a call that fails on them has changed no record.
    if (isReadOnly || migrations.length > 0)
      for (const index of await store.read(readIndexes, options)) checkDeclared(store, index, indexes);
    if (isReadOnly && migrations[0] !== undefined)
      throw new MigrationPendingError({ collection: store.name, migration: migrations[0].name });
    if (isReadOnly) return;
    await runMigrations(store, { migrations, packer }, options);
    await declareIndexes(store, indexes, options);
  };
  await prepare(own);
  await checkStoredArrays(store, indexes, own);
  const redeclare = redeclarer(accessors.unordered);
  const declaration: Declaration = {
    indexes,
    packer,
    dropped: new Set(),
    onMissing: (refusal, needed) => repeatAfter(refusal, redeclare(needed)),
  };
  return { handle: handleOf(accessors, declaration, prepare), declaration };
}

function handleOf(
  { store, steps, asOneCall, items, at }: Accessors,
  declaration: Declaration,
  prepare: (options: CollectionWorkOptions) => Promise<void>,
): Opened["handle"] {
  const ofDataset: Omit<Opened["handle"], keyof Records> = {
    watch(options) {
      const { prefix = "", ...rest } = optionsOf(options, WATCH_OPTIONS);
      return new DecodedWatcher(items.watch({ ...rest, prefix: RECORDS + prefix }), (event) => {
        const key = recordKeyOf(event.key);
        return { ...event, key, value: event.value && decodeRecord(store, key, event.value) };
      });
    },
    snapshot: (name, options) => items.snapshot(name, options),
    snapshots: (options) => items.snapshots(options),
    destroySnapshot: (name, options) => items.destroySnapshot(name, options),
    at: (snapshot) => new RecordReader(at(snapshot), declaration.indexes),
    rollback: (snapshot, options) =>
      asOneCall(async () => {
        await items.rollback(snapshot, options);
        await prepare({ signal: signalOf(options) });
      }),
  };
  const upkeep: typeof steps = {
    ...steps,
    call: (name, options, work) => steps.call(name, options, () => asOneCall(async () => await work())),
  };
  return Object.assign(new Records(store, declaration, upkeep), ofDataset);
}
