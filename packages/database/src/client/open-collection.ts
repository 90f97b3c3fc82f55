/* Opens the collections of a client. */
import type { RecordWriter } from "@holdfast/collection";
import { hasCode, signalOf, type SignalOptions, unlessError } from "@holdfast/environment/internal";
import { AnyDataset, type TransactionPart } from "@holdfast/datasets/internal";
import {
  COLLECTION_DEFINITIONS,
  COLLECTION_PROPERTIES,
  type DatasetInfo,
  isCollection,
} from "@holdfast/item-store/internal";
import { CallChecks, type Surroundings } from "@holdfast/mistakes";
import {
  ClientItems,
  type Connection,
  findDataset,
  type RemoteVolume,
  toWrite,
  watchItems,
} from "@holdfast/remote";
import { streamOfCall } from "../calls/call-errors.ts";
import { subjectOf } from "../collection/called-store.ts";
import { type Boundary, plainCalls } from "../collection/calls.ts";
import { AS_ENCODED, type DatasetCalls } from "../collection/handle.ts";
import { openAll, type Reached } from "../collection/opening.ts";
import type { Opening } from "../collection/options.ts";
import { itemShelf, type ShelfItems } from "../collection/shelves.ts";
import { plainRefusal } from "../items/open-dataset.ts";
import { CallLine } from "../order/call-line.ts";
import { replaceAt } from "../handle/replacing.ts";
import {
  type ClientParts,
  handleAccess,
  snapshotAccess,
  transactionAccess,
  unorderedStore,
} from "./access.ts";
import { type ClientJoinable, JOIN_CLIENT } from "./types.ts";

export { openingOf, openingsOf } from "../collection/options.ts";

/** What all collections of one client share. */
export interface Client extends Pick<Boundary, "reporter"> {
  readonly surroundings: Surroundings;
  readonly volume: RemoteVolume;
  readonly connection: Connection;
  readonly line: CallLine;
}

export function openCollections(
  client: Client,
  openings: readonly Opening[],
): Promise<Record<string, unknown>> {
  return openAll({ owner: client, reach: (own, { create }) => reach(client, own, create) }, openings);
}

async function reach(client: Client, own: Opening, create: boolean): Promise<Reached> {
  const { name, signal } = own;
  const isReadOnly = !client.connection.rights.allows(toWrite("dataset", name));
  const info = await openDataset(client, name, { create: create && !isReadOnly, signal });
  if (!isCollection(info)) throw plainRefusal(name);
  const dataset = new AnyDataset(new ClientItems(client.connection, { name, id: info.id }));
  const parts = {
    subject: subjectOf(name, client.connection),
    dataset,
    line: new CallLine(client.line, info.id),
    checks: new CallChecks(client.surroundings, { of: "collection", name, independent: own.independent }),
    reporter: client.reporter,
  };
  const store = handleAccess(parts);
  const accessors = {
    store,
    steps: store,
    // Long work, such as a migration, needs no wrapper here: a client's `close` waits only for writes, and not for
    // whole calls.
    asOneCall: <R>(work: () => Promise<R>) => work(),
    unordered: unorderedStore(parts),
    items: datasetCallsOf(client, parts),
    async watchHead() {
      // A watch would count against the client's limit.
      const request = {
        dataset: { name, id: info.id },
        prefix: new Uint8Array(0),
        from: undefined,
        waitMs: 0,
      };
      return (await client.connection.calls.ask(watchItems, request, {})).position;
    },
    at: (snapshot: string) => snapshotAccess(parts, snapshot),
    shelf: () => itemShelf(shelfItemsOf(dataset, signal)),
    database: client.surroundings.bodies,
    isReadOnly,
  };
  return {
    accessors,
    joinable({ handle, writerOver }) {
      const joinable: ClientJoinable<RecordWriter> = {
        [JOIN_CLIENT]: (transaction, later) =>
          writerOver(transactionAccess(parts, transaction.in(dataset), later)),
      };
      return Object.assign(handle, joinable);
    },
  };
}

function shelfItemsOf(dataset: AnyDataset, signal: AbortSignal | undefined): ShelfItems {
  const change = (write: (part: TransactionPart) => void, options?: SignalOptions): Promise<void> =>
    dataset.transaction(async (part) => {
      // The member refuses the writes of a transaction that has not read the definitions of the indexes.
      await part.get(COLLECTION_DEFINITIONS);
      write(part);
    }, options);
  return {
    put: (items) =>
      change((part) => items.forEach(({ key, value }) => part.put(key, value, { ephemeral: true })), {
        signal,
      }),
    getMany: (keys) => dataset.getMany(keys, { signal }),
    async end(all) {
      for (const keys of all) await change((part) => keys.forEach((key) => part.delete(key)));
    },
  };
}

/**
 * Opens the dataset, and creates it only if it is missing. It first tries without creating parents, because the client's
 * key may lack the right to create them.
 */
async function openDataset(
  { volume, connection }: Client,
  name: string,
  { create, signal }: { readonly create: boolean; readonly signal: AbortSignal | undefined },
): Promise<DatasetInfo> {
  const find = (): Promise<DatasetInfo> => findDataset(connection, name, signal);
  const found = await (create ? unlessError(find(), "ERR_HOLDFAST_DATASET_UNKNOWN") : find());
  if (found !== undefined) return found;
  const make = (parents: boolean): Promise<unknown> =>
    unlessError(
      volume.createDataset(name, { parents, properties: { user: COLLECTION_PROPERTIES }, signal }),
      "ERR_HOLDFAST_DATASET_EXISTS",
    );
  await make(false).catch((error: unknown) => {
    if (!hasCode(error, "ERR_HOLDFAST_DATASET_UNKNOWN")) throw error;
    return make(true);
  });
  return await find();
}

function datasetCallsOf({ volume }: Client, parts: ClientParts): DatasetCalls {
  const [{ dataset, line }, plain] = [parts, plainCalls(parts)];
  const alone = <R>(
    call: string,
    options: object | undefined,
    work: (signal?: AbortSignal) => Promise<R>,
  ): Promise<R> =>
    plain(call, undefined, () => {
      const signal = signalOf(options);
      return line.alone({}, () => work(signal), { signal });
    });
  return {
    watch({ replaces, ...options }) {
      const watcher = dataset.as(AS_ENCODED).watch(options);
      const stop = (): void => void watcher.return();
      replaceAt(`client of ${volume.fsid}`, { role: ["watch", dataset.name], name: replaces, stop });
      return streamOfCall("watch", watcher);
    },
    snapshot: (name, options) => alone("snapshot", options, (signal) => dataset.snapshot(name, { signal })),
    rollback: (name, options) => alone("rollback", options, (signal) => dataset.rollback(name, { signal })),
    snapshots: async (options) => await dataset.snapshots({ signal: signalOf(options) }),
    destroySnapshot: async (name, options) =>
      await dataset.destroySnapshot(name, { signal: signalOf(options) }),
  };
}
