/* An object store through a member. */
import { checkedStore } from "@holdfast/member/internal";
import {
  type ListObjectsOptions,
  type ObjectStore,
  readByName,
  streamByName,
} from "@holdfast/object-store/internal";
import { deleteObject, statObject, warmObject } from "../calls/object-calls.ts";
import { askCanList, type Listed, listObjects, readCacheStatus, readUsage } from "../calls/store-calls.ts";
import { needsDisk } from "../errors.ts";
import { PAGE_ITEMS_MAX } from "../limits.ts";
import type { CallQueue } from "./call-queue.ts";
import type { Connection } from "./connection.ts";
import { openRemoteObject } from "./remote-object.ts";
import { upload } from "./upload.ts";

/** The store of this name, which exists. */
export function remoteStore(connection: Connection, store: string): ObjectStore {
  const { calls, objectReads } = connection;
  const objects: ObjectStore = {
    name: store,
    put: (name, source, options) => upload(connection, { ...options, store, name, source, isAppend: false }),
    append: (name, source, options) =>
      upload(connection, { ...options, store, name, source, isAppend: true }),
    delete: async (name, { ifVersion, signal } = {}) =>
      (await calls.ask(deleteObject, { store, name, ifVersion }, { signal })).hasExisted,
    stat: async (name, options) => (await calls.ask(statObject, { store, name }, options)).info,
    open: (name, options = {}) => openRemoteObject(connection, { store, name }, options),
    read: (name, options) => objectReads.run(() => readByName(objects, name, options), options?.signal),
    stream: (name, options) => streamByName(objects, name, options),
    async *list(options) {
      for await (const { info } of listed(calls, { ...options, store, isFolder: false }))
        if (info !== undefined) yield info;
    },
    async *listFolder(prefix, options) {
      for await (const { name, info } of listed(calls, { ...options, store, prefix, isFolder: true }))
        yield info === undefined ? { type: "folder", name } : { type: "object", ...info };
    },
    canList: async (options) => (await calls.ask(askCanList, { store }, options)).canList,
    usage: (options) => calls.ask(readUsage, { store }, options),
    cacheStatus: (options) => calls.ask(readCacheStatus, { store }, options),
    warm: (name, { start = 0, end = Infinity, signal } = {}) =>
      calls.ask(warmObject, { store, name, start: Number(start), end: Number(end) }, { signal }),
    fill: () => Promise.reject(needsDisk("fetching for members")),
  };
  return checkedStore(objects);
}

async function* listed(
  calls: CallQueue,
  options: ListObjectsOptions & { readonly store: string; readonly isFolder: boolean },
): AsyncGenerator<Listed, void, void> {
  const { store, prefix = "", isFolder, signal, onLeftOut } = options;
  let { after, cached } = options;
  for (let left = options.limit ?? Infinity; left > 0;) {
    const limit = Math.min(left, PAGE_ITEMS_MAX);
    const { entries, outage } = await calls.ask(
      listObjects,
      { store, prefix, after, limit, cached, isFolder },
      { signal, isContinued: after !== options.after },
    );
    if (outage !== undefined) {
      cached = true;
      options.onPartial?.(outage);
    }
    for (const entry of entries) {
      if (entry.leftOut === undefined) {
        left -= 1;
        yield entry;
      } else onLeftOut?.({ name: entry.name, reason: entry.leftOut });
    }
    if (entries.length < limit) return;
    after = entries.at(-1)?.name;
  }
}
