/* Makes the handle of a collection from the accessors of its items, for a member and for a client. */
import {
  applyReleases,
  checkStoredArrays,
  type CollectionStore,
  type Declaration,
  decodeRecord,
  ListGuard,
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
  type Shelf,
  type WriteAccess,
} from "@holdfast/collection";
import { optionsOf, signalOf } from "@holdfast/environment/internal";
import type { Codec } from "@holdfast/datasets/internal";
import { DecodedWatcher, type Watcher, type WatchEvent } from "@holdfast/item-store/internal";
import { asMigration, outsideBodies } from "@holdfast/mistakes";
import { type KeyWatchOptions, WATCH_OPTIONS } from "../items/items.ts";
import { repeatAfter } from "../calls/remedies.ts";
import type { JOIN } from "../transactions/transaction-types.ts";
import { admissionOf } from "./admission.ts";
import { AdmittedWatcher } from "./admitted-watcher.ts";
import type { Opening } from "./options.ts";
import type { Collection } from "./types.ts";

/**
 * A codec that passes bytes through, because a collection encodes its items itself. They are views of caches, which stay valid. A collection
 * needs no copy, because it changes none, gives none to a program, and keeps none beyond a call.
 */
export const AS_ENCODED: Codec<Uint8Array> = {
  encode: (value) => value,
  decode: (bytes) => bytes,
  isBorrowing: true,
};

/** The methods of a collection that are passed on to its dataset. */
export interface DatasetCalls extends Pick<
  Collection,
  "snapshot" | "snapshots" | "destroySnapshot" | "rollback"
> {
  watch(options: KeyWatchOptions): Watcher<WatchEvent<string>>;
}

/** The accessors of one collection's items. */
export interface Accessors {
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
  readonly shelf: () => Shelf;
  /** What the handles of this database have in common. */
  readonly database: object;
  readonly isReadOnly: boolean;
}

/** What a call wants of one collection. */
export interface Wanted extends Opening {
  /** The call that gives the list of migrations, and the validator of their results. It is an earlier one if this one declares nothing. */
  readonly listing: Opening;
  /** False for a call from the function of a migration. */
  readonly mayWrite: boolean;
}

/** A newly opened collection: its handle, still without the method by which it joins a transaction, and its writer there. */
export interface Opened {
  readonly handle: Records & Omit<Collection<unknown>, keyof Records | typeof JOIN>;
  readonly writerOver: (access: WriteAccess) => RecordWriter;
}

export function releaseOf({ steps, shelf, database, isReadOnly }: Accessors, own: Wanted): Release {
  const { migrations, validator } = own.listing;
  return {
    stage: steps,
    indexes: own.indexes,
    migrations,
    packer: packerOf(steps, validator),
    hasValidator: validator !== undefined,
    host: { shelf, watch: (names, work) => asMigration({ database, names }, work) },
    isReadOnly: isReadOnly || !own.mayWrite,
    onProgress: own.onProgress,
    signal: own.signal,
  };
}

/** Makes the handle of a collection whose release has been applied. */
export async function openOver(accessors: Accessors, own: Wanted): Promise<Opened> {
  const { steps, isReadOnly } = accessors;
  const [{ indexes }, { migrations }] = [own, own.listing];
  const prepare = (signal: AbortSignal | undefined): Promise<void> =>
    outsideBodies(() =>
      applyReleases([releaseOf(accessors, { ...own, mayWrite: true, onProgress: undefined, signal })]),
    );
  await checkStoredArrays(steps, indexes, own);
  const guard = migrations && new ListGuard(steps, migrations);
  await steps.direct(async (items) => await guard?.check(items));
  const redeclare = redeclarer(accessors.unordered);
  const make = notesMaker(steps);
  const makeNotes = isReadOnly ? undefined : (index: string) => outsideBodies(() => make(index));
  const declaration: Declaration = {
    indexes,
    packer: packerOf(steps, own.validator),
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

function handleOf(
  { store, steps, asOneCall, items, watchHead, at }: Accessors,
  { declaration, guard }: { readonly declaration: Declaration; readonly guard: ListGuard | undefined },
  prepare: (signal: AbortSignal | undefined) => Promise<void>,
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
        await prepare(signalOf(options));
      }),
  };
  const upkeep: typeof steps = {
    ...steps,
    call: (name, options, work) => steps.call(name, options, () => asOneCall(async () => await work())),
  };
  return Object.assign(new Records(guard?.writing(store) ?? store, declaration, upkeep), ofDataset);
}
