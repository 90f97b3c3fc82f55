/* Opens a collection of a database. A program that has no collection never loads this file. */
import type { CollectionRehearsal, RecordWriter } from "@holdfast/collection";
import { checkText } from "@holdfast/environment/internal";
import type { Durability } from "@holdfast/item-store/internal";
import { unlessCode } from "@holdfast/platform-node/internal";
import { CallChecks } from "@holdfast/volume-node/light";
import { CallReporter } from "../calls/call-reporter.ts";
import { withinCall } from "../calls/within-call.ts";
import { Items } from "../items/items.ts";
import { lastingWatch } from "../items/lasting-watch.ts";
import { openCollectionParts } from "../items/open-dataset.ts";
import type { Scope } from "../handle/scope.ts";
import { JOIN, type Joinable } from "../transactions/transaction-types.ts";
import { handleAccess, snapshotAccess, transactionAccess, unorderedStore } from "./access.ts";
import { AS_ENCODED, dryRunOver, openingOf, openOver } from "./handle.ts";
import type { Collection, CollectionOptions } from "./types.ts";

/** Opens a collection of a database. The caller must run this within `scope.call`, so that `close` waits for it. */
export async function openCollection(
  home: { readonly scope: Scope; readonly durability: Durability },
  name: string,
  options: CollectionOptions | undefined,
): Promise<Collection<unknown> | CollectionRehearsal> {
  checkText("name", name);
  const { scope, durability } = home;
  const { shared } = scope;
  const own = openingOf(options);
  const { dryRun = false, create = true } = own;
  const opening = openCollectionParts(withinCall(home).scope, name, {
    durability,
    ...own,
    create: create && !dryRun,
  });
  const opened = await (dryRun && create ? unlessCode(opening, "ERR_HOLDFAST_DATASET_UNKNOWN") : opening);
  if (opened === undefined) return await dryRunOver(undefined, own);
  const parts = { ...opened, scope, encoding: AS_ENCODED };
  const subject = { name, format: shared, wallMs: () => shared.wallMs() };
  const reporter = new CallReporter(shared, { collection: name });
  const checks = new CallChecks(
    { bodies: shared.bodies, clock: shared },
    { of: "collection", independent: own.independent },
  );
  const collection = { subject, parts, checks, reporter };
  const accessors = {
    store: handleAccess(collection),
    steps: handleAccess({ ...collection, parts: withinCall(parts) }),
    asOneCall: <R>(work: () => Promise<R>) => scope.call(work),
    unordered: unorderedStore(collection),
    items: new Items(name, { ...parts, checks }, reporter),
    async watchHead() {
      const watcher = lastingWatch(parts, {});
      return await watcher.ready.finally(() => watcher.close());
    },
    at: (snapshot: string) => snapshotAccess(collection, snapshot),
  };
  if (dryRun) return await dryRunOver(accessors.steps, own);
  const { handle, writerOver } = await openOver(accessors, { ...own, isReadOnly: scope.isReadOnly });
  const joinable: Joinable<RecordWriter> = {
    [JOIN]: (joining) => writerOver(transactionAccess(collection, joining, handle)),
  };
  return Object.assign(handle, joinable);
}
