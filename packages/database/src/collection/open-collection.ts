/* Opens a collection, and builds the indexes that it lacks. A program that has no collection never loads this file. */
import {
  checkDeclared,
  checkSchema,
  type Declaration,
  declaredOf,
  declareIndexes,
  decodeRecord,
  Packer,
  readIndexes,
  recordKeyOf,
  RecordReader,
  Records,
  RECORDS,
  RecordWriter,
  redeclarer,
  type Subject,
  warnOfStoredArrays,
  WORK_OPTIONS,
} from "@holdfast/collection/internal";
import {
  checkBoolean,
  checkText,
  type OptionChecks,
  strictOptionsOf,
  warnProgrammer,
} from "@holdfast/environment/internal";
import { type Codec, DecodedWatcher, type Durability } from "@holdfast/item-store/internal";
import { CallReporter } from "../calls/call-reporter.ts";
import { Items, WATCH_OPTIONS } from "../items.ts";
import { openCollectionParts } from "../open-dataset.ts";
import { checkedLater, DURABILITY_OPTIONS, onlySignal } from "../options.ts";
import { repeatAfter } from "../remedies.ts";
import type { Scope } from "../scope.ts";
import { STRUCTURED } from "../structured/codec.ts";
import { JOIN } from "../transaction-types.ts";
import {
  type CollectionParts,
  handleAccess,
  snapshotAccess,
  transactionAccess,
  unorderedStore,
} from "./access.ts";
import { CollectionCalls } from "./calls.ts";
import type { Collection, CollectionOptions } from "./types.ts";

const COLLECTION_OPTIONS: OptionChecks<CollectionOptions> = {
  schema: checkSchema,
  indexes: checkedLater,
  create: checkBoolean,
  independent: checkBoolean,
  ...DURABILITY_OPTIONS,
  ...WORK_OPTIONS,
};

/** The collection encodes its items itself. */
const AS_ENCODED: Codec<Uint8Array> = { encode: (value) => value, decode: (bytes) => bytes };

/** All handles of a location share one, so that a program which opens a collection for each request is still warned once. */
const warnersOfLocations: WeakMap<object, Subject["warn"]> = new WeakMap();

export async function openCollection(
  { scope, durability }: { readonly scope: Scope; readonly durability: Durability },
  name: string,
  options: CollectionOptions | undefined,
): Promise<Collection<unknown>> {
  checkText("name", name);
  const { shared } = scope;
  const own = strictOptionsOf(options, COLLECTION_OPTIONS);
  const indexes = declaredOf(own.indexes);
  const parts = { ...(await openCollectionParts(scope, name, { durability, ...own })), encoding: AS_ENCODED };
  const warn: Subject["warn"] =
    warnersOfLocations.get(shared) ?? ((code, text) => warnProgrammer(code, text));
  warnersOfLocations.set(shared, warn);
  const subject = { name, codec: STRUCTURED, wallMs: () => shared.wallMs(), warn };
  const calls = new CollectionCalls(name, shared, own);
  const collection = { subject, parts, items: new Items(name, parts), calls };
  const store = handleAccess(collection);
  if (scope.isReadOnly)
    for (const index of await store.read(readIndexes, own)) checkDeclared(store, index, indexes);
  else await declareIndexes(store, indexes, own);
  await warnOfStoredArrays(store, indexes, own);
  const redeclare = redeclarer(unorderedStore(collection));
  return handleOf(collection, {
    indexes,
    packer: new Packer(store, own.schema),
    dropped: new Set(),
    onMissing: (refusal, needed) => repeatAfter(refusal, redeclare(needed)),
  });
}

function handleOf(collection: CollectionParts, declaration: Declaration): Collection<unknown> {
  const { subject, parts } = collection;
  const store = handleAccess(collection);
  const records = new Records(store, declaration);
  const items = new Items(
    subject.name,
    parts,
    new CallReporter(parts.scope.shared, { collection: subject.name }),
  );
  const ofDataset: Omit<Collection<unknown>, keyof Records> = {
    [JOIN]: (joining) => new RecordWriter(transactionAccess(collection, joining, records), declaration),
    watch(options) {
      const { prefix = "", ...rest } = strictOptionsOf(options, WATCH_OPTIONS);
      return new DecodedWatcher(items.watch({ ...rest, prefix: RECORDS + prefix }), (event) => {
        const key = recordKeyOf(event.key);
        return { ...event, key, value: event.value && decodeRecord(subject, key, event.value) };
      });
    },
    snapshot: (name, options) => items.snapshot(name, options),
    snapshots: (options) => items.snapshots(options),
    destroySnapshot: (name, options) => items.destroySnapshot(name, options),
    at: (snapshot) => new RecordReader(snapshotAccess(collection, snapshot), declaration.indexes),
    async rollback(snapshot, options) {
      await items.rollback(snapshot, options);
      await declareIndexes(store, declaration.indexes, { signal: onlySignal(options) });
    },
  };
  return Object.assign(records, ofDataset);
}
