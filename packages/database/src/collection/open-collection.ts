/* Opens the collections of a database. A program that has no collection never loads this file. */
import type { RecordWriter } from "@holdfast/collection";
import type { Durability } from "@holdfast/item-store/internal";
import { CallChecks } from "@holdfast/mistakes";
import { CallReporter } from "../calls/call-reporter.ts";
import { withinCall } from "../calls/within-call.ts";
import { Items } from "../items/items.ts";
import { lastingWatch } from "../items/lasting-watch.ts";
import { openCollectionParts } from "../items/open-dataset.ts";
import { Scope } from "../handle/scope.ts";
import { type DatasetParts, JOIN, type Joinable, type Joining } from "../transactions/transaction-types.ts";
import { handleAccess, snapshotAccess, transactionAccess, unorderedStore } from "./access.ts";
import { AS_ENCODED } from "./handle.ts";
import { openAll, type Reached } from "./opening.ts";
import type { Opening } from "./options.ts";
import { fileShelf, itemShelf, type ShelfItems } from "./shelves.ts";

export { openingOf, openingsOf } from "./options.ts";

interface Home {
  readonly scope: Scope;
  readonly durability: Durability;
}

/** The caller must run this within `scope.call`, so that `close` waits for it. */
export function openCollections(home: Home, openings: readonly Opening[]): Promise<Record<string, unknown>> {
  const { scope } = home;
  return openAll({ owner: scope, reach: (own, { create }) => reach(home, own, create) }, openings);
}

async function reach({ scope, durability }: Home, own: Opening, create: boolean): Promise<Reached> {
  const [{ name }, { shared }] = [own, scope];
  const opened = await openCollectionParts(scope.steps, name, { durability, ...own, create });
  const parts = { ...opened, scope, encoding: AS_ENCODED };
  const subject = { name, format: shared, wallMs: () => shared.wallMs() };
  const reporter = new CallReporter(shared, { collection: name });
  const checks = new CallChecks(
    { bodies: shared.bodies, clock: shared },
    { of: "collection", name, independent: own.independent },
  );
  const collection = { subject, parts, checks, reporter };
  const { folder } = shared.found;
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
    shelf: () => (folder === undefined ? itemShelf(shelfItemsOf(opened, own.signal)) : fileShelf(folder)),
    database: shared.bodies,
    isReadOnly: scope.isReadOnly,
  };
  return {
    accessors,
    joinable: ({ handle, writerOver }): Joinable<RecordWriter> =>
      Object.assign(handle, {
        [JOIN]: (joining: Joining) => writerOver(transactionAccess(collection, joining, handle)),
      }),
  };
}

/** The items get an owner of their own, because a member is watched more closely as long as it has one. */
function shelfItemsOf(
  { scope: { shared }, dataset }: DatasetParts,
  signal: AbortSignal | undefined,
): ShelfItems {
  const owner = new Scope(shared);
  return {
    put: (items) =>
      shared.change(
        dataset,
        (port, membership) => {
          const ephemeral = owner.ownerIn(membership);
          return port.write(
            items.map((item) => port.operationOf({ ...item, ephemeral })),
            signal,
          );
        },
        signal,
      ),
    getMany: (keys) => dataset.repeat(async (port) => await port.getMany(keys, signal), signal),
    end: () => owner.endEphemeralItems(),
  };
}
