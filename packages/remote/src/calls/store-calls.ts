/* The calls on object stores. No call sets an origin or a limit: an origin would let a client read the member's files and network. */
import type {
  CacheStatus,
  ListFolderOptions,
  ObjectInfo,
  ObjectStore,
  ObjectStoreInfo,
} from "@holdfast/object-store";
import { bool, type MessageCodec, openMessage, optional, uint } from "@holdfast/wire-format/internal";
import { PAGE_ITEMS_MAX } from "../limits.ts";
import { Name } from "../messages/item-messages.ts";
import { listOf, Nothing, Word } from "../messages/kinds.ts";
import { CacheReport, Info, StoreInfo } from "../messages/object-messages.ts";
import { toManage, toRead, toWrite } from "../rights.ts";
import type { Call } from "./call.ts";

/** Asks for a page of names. A page with fewer than `limit` is the last. */
export interface ListRequest {
  readonly store: string;
  readonly prefix: string;
  readonly after: string | undefined;
  readonly limit: number;
  readonly cached: boolean | undefined;
  readonly isFolder: boolean;
}

/** An object, a name that is left out for a reason, or else a folder. */
export interface Listed {
  readonly name: string;
  readonly info: ObjectInfo | undefined;
  readonly leftOut?: string | undefined;
}

/** Finds a store, or creates it. That may be repeated. */
export const openStore: Call<{ store: string; create: boolean }, object> = {
  command: 230,
  kind: "read",
  request: openMessage("OpenStore", { store: Name, create: bool }),
  reply: Nothing,
  needs: ({ store, create }) => [(create ? toWrite : toRead)("store", store)],
  async run({ store, create }, { client, signal }) {
    await client.volume.objects(store, { create, signal });
    client.openings.forgetStore(store);
    return {};
  },
};

/** Lists the stores that the key may read. */
export const listStores: Call<object, { stores: readonly ObjectStoreInfo[] }> = {
  command: 231,
  kind: "read",
  isBulk: true,
  request: Nothing,
  reply: openMessage("Stores", { stores: listOf(StoreInfo) }),
  needs: () => [],
  run: async (_request, { client: { volume, rights }, signal }) => ({
    stores: (await volume.objectStores({ signal })).filter(({ name }) =>
      rights.allows(toRead("store", name)),
    ),
  }),
};

/** Drops a store with its objects. */
export const dropStore: Call<{ store: string }, { hasExisted: boolean }> = {
  command: 176,
  kind: "write",
  isBulk: true,
  request: openMessage("DropStore", { store: Name }),
  reply: openMessage("StoreDropped", { hasExisted: bool }),
  needs: ({ store }) => [toManage("store", store)],
  async run({ store }, { client, signal }) {
    const hasExisted = await client.volume.dropObjectStore(store, { signal });
    client.openings.forgetStore(store);
    return { hasExisted };
  },
};

/** Lists objects. */
export const listObjects: Call<ListRequest, { entries: readonly Listed[]; outage: string | undefined }> = {
  command: 232,
  kind: "read",
  isBulk: true,
  request: openMessage("ListObjects", {
    store: Name,
    prefix: Name,
    after: optional(Name),
    limit: uint,
    cached: optional(bool),
    isFolder: bool,
  }),
  reply: openMessage("ListedObjects", {
    entries: listOf(
      openMessage<Listed>("Listed", { name: Name, info: optional(Info), leftOut: optional(Word) }),
    ),
    outage: optional(Word),
  }),
  needs: ({ store }) => [toRead("store", store)],
  async run({ store, prefix, after, limit, cached, isFolder }, { client, signal }) {
    const objects = await client.openings.store(store);
    let outage: string | undefined;
    const onPartial = (reason: string): void => void (outage = reason);
    const count = Math.min(limit, PAGE_ITEMS_MAX);
    const entries: Listed[] = [];
    const onLeftOut: ListFolderOptions["onLeftOut"] = ({ name, reason }) => {
      if (entries.length < count) entries.push({ name, info: undefined, leftOut: reason });
    };
    const options = { after, cached, signal, limit: count, onPartial, onLeftOut };
    for await (const entry of isFolder
      ? objects.listFolder(prefix, options)
      : objects.list({ ...options, prefix })) {
      if (entries.length === count) break;
      entries.push({ name: entry.name, info: "size" in entry ? entry : undefined });
    }
    return { entries, outage };
  },
};

/** See `ObjectStore.usage`. */
export const readUsage: Call<{ store: string }, ObjectStoreInfo> = question(233, StoreInfo, (store, signal) =>
  store.usage({ signal }),
);

/** See `ObjectStore.cacheStatus`. */
export const readCacheStatus: Call<{ store: string }, CacheStatus> = question(
  234,
  CacheReport,
  (store, signal) => store.cacheStatus({ signal }),
);

/** See `ObjectStore.canList`. */
export const askCanList: Call<{ store: string }, { canList: boolean }> = question(
  235,
  openMessage<{ canList: boolean }>("CanList", { canList: bool }),
  async (store, signal) => ({ canList: await store.canList({ signal }) }),
);

function question<Reply>(
  command: number,
  reply: MessageCodec<Reply>,
  answer: (store: ObjectStore, signal: AbortSignal) => Promise<Reply>,
): Call<{ store: string }, Reply> {
  return {
    command,
    kind: "read",
    request: openMessage("StoreName", { store: Name }),
    reply,
    needs: ({ store }) => [toRead("store", store)],
    run: async ({ store }, { client, signal }) => await answer(await client.openings.store(store), signal),
  };
}
