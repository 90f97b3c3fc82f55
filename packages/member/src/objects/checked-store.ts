/*
 * The public wrapper of a store. It checks and copies the arguments at the call, and hides the store's internals.
 */
import { checkBytes, checkLive, keepOutcome, optionsOf, ownBytes } from "@holdfast/environment/internal";
import {
  checkChunkedSource,
  checkNamePrefix,
  checkObjectName,
  type ObjectSource,
  type ObjectStore,
  type OpenObject,
  type PutOptions,
  type WaitOptions,
} from "@holdfast/object-store/internal";
import {
  APPEND,
  checkOffset,
  DELETE,
  FETCH,
  FILL,
  FOLDER,
  LIST,
  OPEN,
  ownRange,
  PUT,
  RANGE,
  READ,
  WAIT,
  WARM,
} from "./object-options.ts";

/** `store`, with checks. Iterators report a wrong argument with their first item. */
export function checkedStore(store: ObjectStore): ObjectStore {
  return {
    name: store.name,
    put: async (name, source, options) =>
      await store.put(named(name), ...ownSource(source, optionsOf(options, PUT))),
    append: async (name, source, options) =>
      await store.append(named(name), ...ownSource(source, optionsOf(options, APPEND))),
    stat: async (name, options) => await store.stat(named(name), optionsOf(options, FETCH)),
    list: (options) => iterate(keepOutcome(() => store.list(optionsOf(options, LIST)))),
    listFolder: (prefix, options) =>
      iterate(
        keepOutcome(() => {
          checkNamePrefix("prefix", prefix);
          return store.listFolder(prefix, optionsOf(options, FOLDER));
        }),
      ),
    canList: async (options) => await store.canList(live(optionsOf(options, FETCH))),
    open: async (name, options) => checkedObject(await store.open(named(name), optionsOf(options, OPEN))),
    read: async (name, options) => await store.read(named(name), ownRange(options, READ)),
    stream: (name, options) => iterate(keepOutcome(() => store.stream(named(name), ownRange(options, READ)))),
    delete: async (name, options) => await store.delete(named(name), optionsOf(options, DELETE)),
    usage: async (options) => await store.usage(optionsOf(options, WAIT)),
    warm: async (name, options) => await store.warm(named(name), ownRange(options, WARM)),
    fill: async (options) => await store.fill(live(optionsOf(options, FILL))),
    cacheStatus: async (options) => await store.cacheStatus(live(optionsOf(options, WAIT))),
  };
}

function checkedObject(object: OpenObject): OpenObject {
  return {
    ...object,
    read: async (offset, into, options) => {
      checkOffset("offset", offset);
      checkBytes("into", into);
      return await object.read(offset, into, optionsOf(options, FETCH));
    },
    stream: (options) => iterate(keepOutcome(() => object.stream(ownRange(options, RANGE)))),
    close: () => object.close(),
    [Symbol.asyncDispose]: () => object.close(),
  };
}

/** Checks the signal for calls that a plain store answers locally, since no request would notice it. */
function live<T extends WaitOptions>(options: T): T {
  checkLive(options.signal, "the call on the object store");
  return options;
}

function named(name: string): string {
  checkObjectName("name", name);
  return name;
}

function ownSource(source: ObjectSource, options: PutOptions): [ObjectSource, PutOptions] {
  if (options.ifAbsent === true && options.ifVersion !== undefined)
    throw new TypeError("ifAbsent and ifVersion exclude each other");
  if (typeof source === "string" || ArrayBuffer.isView(source)) {
    const bytes = ownBytes("source", source);
    return [bytes, { size: bytes.length, ...options }];
  }
  checkChunkedSource(source);
  return [source, options];
}

async function* iterate<T>(items: () => AsyncIterable<T>): AsyncGenerator<T, void, void> {
  yield* items();
}
