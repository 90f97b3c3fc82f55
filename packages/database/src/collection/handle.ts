/* Makes the handle of a collection from the accessors of its items, for a member and for a client. */
import type { CollectionRehearsal, CollectionWorkOptions } from "@holdfast/collection";
import {
  applyRelease,
  checkRelease,
  checkSchema,
  checkStoredArrays,
  type CollectionStore,
  type Declaration,
  declaredOf,
  decodeRecord,
  ListGuard,
  migrationsOf,
  notesMaker,
  packerOf,
  type ReadAccess,
  recordKeyOf,
  RecordReader,
  Records,
  RECORDS,
  RecordWriter,
  redeclarer,
  type Release,
  tryRelease,
  WORK_OPTIONS,
  type WriteAccess,
} from "@holdfast/collection/internal";
import { checkBoolean, oneOf, type OptionChecks, optionsOf, signalOf } from "@holdfast/environment/internal";
import { type Codec, DecodedWatcher, type Watcher, type WatchEvent } from "@holdfast/item-store/internal";
import { outsideBodies } from "@holdfast/volume-node/light";
import { type KeyWatchOptions, WATCH_OPTIONS } from "../items/items.ts";
import { checkedLater, DURABILITY_OPTIONS } from "../calls/options.ts";
import { repeatAfter } from "../calls/remedies.ts";
import type { JOIN } from "../transactions/transaction-types.ts";
import { admissionOf } from "./admission.ts";
import { AdmittedWatcher } from "./admitted-watcher.ts";
import type { Collection, CollectionOptions } from "./types.ts";

type Given = CollectionOptions & { readonly dryRun?: boolean | undefined };

const COLLECTION_OPTIONS: OptionChecks<Given> = {
  dryRun: checkBoolean,
  validator: checkSchema,
  migrations: checkedLater,
  indexes: checkedLater,
  create: checkBoolean,
  encoding: oneOf("structured"),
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
  readonly store: CollectionStore & WriteAccess;
  /**
   * Access for the transactions of long work, such as a migration. They run within a call that `close` already waits
   * for (`asOneCall`), or while the collection is opened.
   */
  readonly steps: CollectionStore & WriteAccess;
  /** Runs work that `close` waits for. */
  readonly asOneCall: <R>(work: () => Promise<R>) => Promise<R>;
  /** Bypasses the call order, for work that pending writes wait for. */
  readonly unordered: CollectionStore;
  readonly items: DatasetCalls;
  /** The position at which a watch would begin now. */
  readonly watchHead: () => Promise<string>;
  readonly at: (snapshot: string) => ReadAccess;
}

/** The options for opening a collection, after validation. */
interface Opening extends Omit<Given, "indexes" | "migrations"> {
  readonly indexes: ReturnType<typeof declaredOf>;
  /** Undefined for a handle that declares nothing. Like a command, it reads and writes records of any shape. */
  readonly migrations: Release["migrations"];
}

/** A newly opened collection: its handle, still without the method by which it joins a transaction, and its writer there. */
interface Opened {
  readonly handle: Records & Omit<Collection<unknown>, keyof Records | typeof JOIN>;
  readonly writerOver: (access: WriteAccess) => RecordWriter;
}

/** Checks all options before anything is created. */
export function openingOf(options: CollectionOptions | undefined): Opening {
  if (Object(options).schema !== undefined) throw new TypeError(NO_SCHEMA);
  const own = optionsOf<Given>(options, COLLECTION_OPTIONS);
  const isBare = [own.indexes, own.validator, own.migrations].every((option) => option === undefined);
  return {
    ...own,
    indexes: declaredOf(own.indexes),
    migrations: isBare ? undefined : migrationsOf(own.migrations),
  };
}

/** Rehearses what an opening would do. Without `steps` the collection does not exist yet, so nothing can go wrong. */
export async function dryRunOver(
  steps: Accessors["steps"] | undefined,
  own: Opening,
): Promise<CollectionRehearsal> {
  if (steps !== undefined) return await outsideBodies(() => tryRelease(steps, releaseOf(steps, own)));
  const migrations = (own.migrations ?? []).flatMap(({ name, upcoming }) => (upcoming === true ? [] : name));
  return { migrations, indexes: own.indexes.map(({ name }) => name), recordsCount: 0, changedCount: 0 };
}

/** Runs the migrations and builds the indexes that the collection lacks, unless the handle only reads. */
export async function openOver(
  accessors: Accessors,
  own: Opening & { readonly isReadOnly: boolean },
): Promise<Opened> {
  const { steps } = accessors;
  const release = releaseOf(steps, own);
  const { indexes, migrations, packer } = release;
  const prepare = ({ onProgress, signal }: CollectionWorkOptions): Promise<void> =>
    outsideBodies(() =>
      (own.isReadOnly ? checkRelease : applyRelease)(steps, { ...release, onProgress, signal }),
    );
  await prepare(own);
  await checkStoredArrays(steps, indexes, own);
  const guard = migrations && new ListGuard(steps, migrations);
  await steps.direct(async (items) => await guard?.check(items));
  const redeclare = redeclarer(accessors.unordered);
  const make = notesMaker(steps);
  const makeNotes = own.isReadOnly ? undefined : (index: string) => outsideBodies(() => make(index));
  const declaration: Declaration = {
    indexes,
    packer,
    mayMix: migrations?.some(({ upcoming }) => upcoming === true) === true,
    dropped: new Set(),
    onMissing: (refusal, needed) => repeatAfter(refusal, redeclare(needed)),
  };
  return {
    handle: handleOf(
      { ...accessors, store: { ...accessors.store, makeNotes } },
      { declaration, guard },
      prepare,
    ),
    writerOver: (access) => new RecordWriter(guard?.writing(access) ?? access, declaration),
  };
}

function releaseOf(
  store: WriteAccess,
  { indexes, migrations, validator, onProgress, signal }: Opening,
): Release {
  return { indexes, migrations, packer: packerOf(store, validator), onProgress, signal };
}

function handleOf(
  { store, steps, asOneCall, items, watchHead, at }: Accessors,
  { declaration, guard }: { readonly declaration: Declaration; readonly guard: ListGuard | undefined },
  prepare: (options: CollectionWorkOptions) => Promise<void>,
): Opened["handle"] {
  const ofDataset: Omit<Opened["handle"], keyof Records> = {
    watch(options) {
      const { prefix = "", ...rest } = optionsOf(options, WATCH_OPTIONS);
      const watcher = items.watch({ ...rest, prefix: RECORDS + prefix });
      return new DecodedWatcher(
        guard === undefined
          ? watcher
          : new AdmittedWatcher(watcher, admissionOf(guard.reading(store), watchHead)),
        (event) => {
          const key = recordKeyOf(event.key);
          return { ...event, key, value: event.value && decodeRecord(key, event.value) };
        },
      );
    },
    snapshot: (name, options) => items.snapshot(name, options),
    snapshots: (options) => items.snapshots(options),
    destroySnapshot: (name, options) => items.destroySnapshot(name, options),
    at(snapshot) {
      const access = at(snapshot);
      return new RecordReader(guard?.ofPast().reading(access) ?? access, declaration.indexes);
    },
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
  return Object.assign(new Records(guard?.writing(store) ?? store, declaration, upkeep), ofDataset);
}
