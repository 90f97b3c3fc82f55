/*
 * A store whose reads outlast a membership. An open object is found again by its name and version, so two versions never mix.
 */
import { hasCode } from "@holdfast/environment/internal";
import {
  type ListFolderOptions,
  ObjectError,
  type ObjectStore,
  type ObjectStoreOptions,
  type OpenObject,
  type OpenObjectOptions,
} from "@holdfast/object-store";
import type { Lasting, Work } from "../lasting/lasting.ts";
import type { VolumePort } from "../volume-port.ts";

type Stores = Lasting<ObjectStore>;

/** Opens a store under the current membership, and again under each later one. */
export async function openStores(
  volumes: Lasting<VolumePort>,
  storeName: string,
  first: ObjectStoreOptions,
  around: <R>(work: Work<VolumePort, Promise<R>>) => Work<VolumePort, Promise<R>> = (work) => work,
): Promise<Stores> {
  let opening = first;
  const stores = volumes.derive(around((volume) => volume.member.objects(storeName, opening)));
  await stores.current(first.signal).finally(stores.hold());
  // A later opening must not undo the changes that others have made since.
  opening = { ...first, create: false, limitBytes: undefined, maxAgeMs: undefined, signal: undefined };
  return stores;
}

/** The calls of a store. A change that is under way at the end of a membership fails. */
export function lastingStore(stores: Stores, storeName: string): ObjectStore {
  return {
    name: storeName,
    put: (name, source, options) => stores.once((store) => store.put(name, source, options), options?.signal),
    append: (name, source, options) =>
      stores.once((store) => store.append(name, source, options), options?.signal),
    delete: (name, options) => stores.once((store) => store.delete(name, options), options?.signal),
    stat: (name, options) => stores.repeat((store) => store.stat(name, options), options?.signal),
    read: (name, options) => stores.repeat((store) => store.read(name, options), options?.signal),
    warm: (name, options) => stores.repeat((store) => store.warm(name, options), options?.signal),
    usage: (options) => stores.repeat((store) => store.usage(options), options?.signal),
    fill: (options) => stores.repeat((store) => store.fill(options), options?.signal),
    canList: (options) => stores.repeat((store) => store.canList(options), options?.signal),
    cacheStatus: (options) => stores.repeat((store) => store.cacheStatus(options), options?.signal),
    list: (options = {}) => listing(stores, options, (store, rest) => store.list(rest)),
    listFolder: (prefix, options = {}) =>
      listing(stores, options, (store, rest) => store.listFolder(prefix, rest)),
    open: (name, options = {}) => lastingObject(stores, name, options),
    async *stream(name, { version, maxAgeMs, allowStale, ...range } = {}) {
      const { onWait, signal } = range;
      await using object = await lastingObject(stores, name, {
        version,
        maxAgeMs,
        allowStale,
        onWait,
        signal,
      });
      yield* object.stream(range);
    },
  };
}

async function* listing<Entry extends { readonly name: string }>(
  stores: Stores,
  options: ListFolderOptions,
  list: (store: ObjectStore, rest: ListFolderOptions) => AsyncIterable<Entry>,
): AsyncGenerator<Entry, void, void> {
  let { after, limit = Infinity } = options;
  for await (const entry of stores.resume(
    (store) => list(store, { ...options, after, limit }),
    options.signal,
  )) {
    after = entry.name;
    limit -= 1;
    yield entry;
  }
}

async function lastingObject(stores: Stores, name: string, first: OpenObjectOptions): Promise<OpenObject> {
  let latest: OpenObject | undefined;
  let isClosed = false;
  /** True once the caller has the object. Until then, a reopening may return any version. */
  let isGiven = false;
  const close = async (): Promise<void> => {
    isClosed = true;
    await latest?.close();
  };
  const objects = stores.derive(async (store) => {
    latest = await (isGiven && latest !== undefined ? openAgain(store, latest) : store.open(name, first));
    if (isClosed) await latest.close();
    return latest;
  });
  const { value: info } = await objects
    .current(first.signal)
    .finally(objects.hold())
    .catch(async (error: unknown) => {
      await close();
      throw error;
    });
  isGiven = true;
  return {
    ...info,
    read: (offset, into, options) =>
      objects.repeat((object) => object.read(offset, into, options), options?.signal),
    async *stream(options = {}) {
      let { start = 0 } = options;
      for await (const chunk of objects.resume(
        (object) => object.stream({ ...options, start }),
        options.signal,
      )) {
        start = Number(start) + chunk.length;
        yield chunk;
      }
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}

async function openAgain(store: ObjectStore, { name, version }: OpenObject): Promise<OpenObject> {
  try {
    return await store.open(name, { version });
  } catch (cause) {
    if (!hasCode(cause, "ERR_HOLDFAST_OBJECT_UNKNOWN", "ERR_HOLDFAST_OBJECT_VERSION")) throw cause;
    const predicate = "was changed or deleted, and this process lost the former version with its membership";
    throw new ObjectError("ERR_HOLDFAST_OBJECT_GONE", { store: store.name, name }, predicate, { cause });
  }
}
