/* Opens a collection of a database. A program that has no collection never loads this file. */
import { declaredOf, RecordWriter } from "@holdfast/collection/internal";
import { checkText, strictOptionsOf } from "@holdfast/environment/internal";
import type { Durability } from "@holdfast/item-store/internal";
import { CallReporter } from "../calls/call-reporter.ts";
import { Items } from "../items.ts";
import { bodiesOf } from "../mistakes/call-checks.ts";
import { openCollectionParts } from "../open-dataset.ts";
import type { Scope } from "../scope.ts";
import { RECORD_CODEC } from "../structured/codec.ts";
import { JOIN, type Joinable } from "../transaction-types.ts";
import { handleAccess, snapshotAccess, transactionAccess, unorderedStore } from "./access.ts";
import { CollectionCalls } from "./calls.ts";
import { AS_ENCODED, COLLECTION_OPTIONS, openOver, warnerOf } from "./handle.ts";
import type { Collection, CollectionOptions } from "./types.ts";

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
  const subject = { name, codec: RECORD_CODEC, wallMs: () => shared.wallMs(), warn: warnerOf(shared) };
  const reporter = new CallReporter(shared, { collection: name });
  const calls = new CollectionCalls({ clock: shared, bodies: bodiesOf(shared), reporter }, own);
  const collection = { subject, parts, items: new Items(name, parts), calls };
  const ways = {
    store: handleAccess(collection),
    unordered: unorderedStore(collection),
    items: new Items(name, parts, reporter),
    at: (snapshot: string) => snapshotAccess(collection, snapshot),
  };
  const { handle, declaration } = await openOver(ways, { ...own, indexes, isReadOnly: scope.isReadOnly });
  const joinable: Joinable<RecordWriter> = {
    [JOIN]: (joining) => new RecordWriter(transactionAccess(collection, joining, handle), declaration),
  };
  return Object.assign(handle, joinable);
}
