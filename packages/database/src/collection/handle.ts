/* Makes the handle of a collection from the ways to its items, for a member and for a client. */
import {
  checkDeclared,
  checkSchema,
  type Declaration,
  type declaredOf,
  declareIndexes,
  decodeRecord,
  Packer,
  type ReadAccess,
  readIndexes,
  recordKeyOf,
  RecordReader,
  Records,
  RECORDS,
  redeclarer,
  type Store,
  type Subject,
  warnOfStoredArrays,
  WORK_OPTIONS,
  type WriteAccess,
} from "@holdfast/collection/internal";
import {
  checkBoolean,
  type OptionChecks,
  strictOptionsOf,
  warnProgrammer,
} from "@holdfast/environment/internal";
import { type Codec, DecodedWatcher, type Watcher, type WatchEvent } from "@holdfast/item-store/internal";
import { type KeyWatchOptions, WATCH_OPTIONS } from "../items.ts";
import { checkedLater, DURABILITY_OPTIONS, onlySignal } from "../options.ts";
import { repeatAfter } from "../remedies.ts";
import type { JOIN } from "../transaction-types.ts";
import type { Collection, CollectionOptions } from "./types.ts";

export const COLLECTION_OPTIONS: OptionChecks<CollectionOptions> = {
  schema: checkSchema,
  indexes: checkedLater,
  create: checkBoolean,
  independent: checkBoolean,
  ...DURABILITY_OPTIONS,
  ...WORK_OPTIONS,
};

/** The collection encodes its items itself. */
export const AS_ENCODED: Codec<Uint8Array> = { encode: (value) => value, decode: (bytes) => bytes };

/** The calls that a collection has from its dataset. */
export interface DatasetCalls extends Pick<
  Collection,
  "snapshot" | "snapshots" | "destroySnapshot" | "rollback"
> {
  watch(options: KeyWatchOptions): Watcher<WatchEvent<string>>;
}

/** The ways to the items of one collection. */
interface Ways {
  readonly store: Store & WriteAccess;
  /** For the work that writes wait for. */
  readonly unordered: Store;
  readonly items: DatasetCalls;
  readonly at: (snapshot: string) => ReadAccess;
}

/** The checked options. */
interface Opening extends Omit<CollectionOptions, "indexes"> {
  readonly indexes: ReturnType<typeof declaredOf>;
  readonly isReadOnly: boolean;
}

/** A handle that cannot join a transaction yet, and what the writer of a transaction shares with it. */
interface Opened {
  readonly handle: Records & Omit<Collection<unknown>, keyof Records | typeof JOIN>;
  readonly declaration: Declaration;
}

const warnersOfLocations: WeakMap<object, Subject["warn"]> = new WeakMap();

/** All handles of a location share one, so that a program which opens a collection for each request is still warned once. */
export function warnerOf(location: object): Subject["warn"] {
  const warn: Subject["warn"] =
    warnersOfLocations.get(location) ?? ((code, text) => warnProgrammer(code, text));
  warnersOfLocations.set(location, warn);
  return warn;
}

/** Builds the indexes that the collection lacks, unless the handle only reads. */
export async function openOver(ways: Ways, own: Opening): Promise<Opened> {
  const [{ store }, { indexes }] = [ways, own];
  if (own.isReadOnly)
    for (const index of await store.read(readIndexes, own)) checkDeclared(store, index, indexes);
  else await declareIndexes(store, indexes, own);
  await warnOfStoredArrays(store, indexes, own);
  const redeclare = redeclarer(ways.unordered);
  const declaration: Declaration = {
    indexes,
    packer: new Packer(store, own.schema),
    dropped: new Set(),
    onMissing: (refusal, needed) => repeatAfter(refusal, redeclare(needed)),
  };
  return { handle: handleOf(ways, declaration), declaration };
}

function handleOf({ store, items, at }: Ways, declaration: Declaration): Opened["handle"] {
  const ofDataset: Omit<Opened["handle"], keyof Records> = {
    watch(options) {
      const { prefix = "", ...rest } = strictOptionsOf(options, WATCH_OPTIONS);
      return new DecodedWatcher(items.watch({ ...rest, prefix: RECORDS + prefix }), (event) => {
        const key = recordKeyOf(event.key);
        return { ...event, key, value: event.value && decodeRecord(store, key, event.value) };
      });
    },
    snapshot: (name, options) => items.snapshot(name, options),
    snapshots: (options) => items.snapshots(options),
    destroySnapshot: (name, options) => items.destroySnapshot(name, options),
    at: (snapshot) => new RecordReader(at(snapshot), declaration.indexes),
    async rollback(snapshot, options) {
      await items.rollback(snapshot, options);
      await declareIndexes(store, declaration.indexes, { signal: onlySignal(options) });
    },
  };
  return Object.assign(new Records(store, declaration), ofDataset);
}
