/*
 * The face that a store shows to programs. It checks and copies the arguments at the call, and hides the store's internals.
 */
import { checkBytes, keepOutcome, ownBytes, wrongType } from "@holdfast/environment";
import {
  checkNamePrefix,
  checkObjectName,
  type ObjectSource,
  type ObjectStore,
  type OpenObject,
  type PutOptions,
} from "@holdfast/object-store";
import {
  APPEND,
  checkOffset,
  DELETE,
  FETCH,
  FILL,
  FOLDER,
  LIST,
  OPEN,
  ownOptions,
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
      await store.put(named(name), ...ownSource(source, ownOptions(options, PUT))),
    append: async (name, source, options) =>
      await store.append(named(name), ...ownSource(source, ownOptions(options, APPEND))),
    stat: async (name, options) => await store.stat(named(name), ownOptions(options, FETCH)),
    list: (options) => iterate(keepOutcome(() => store.list(ownOptions(options, LIST)))),
    listFolder: (prefix, options) =>
      iterate(
        keepOutcome(() => {
          checkNamePrefix("prefix", prefix);
          return store.listFolder(prefix, ownOptions(options, FOLDER));
        }),
      ),
    canList: async (options) => await store.canList(ownOptions(options, FETCH)),
    open: async (name, options) => checkedObject(await store.open(named(name), ownOptions(options, OPEN))),
    read: async (name, options) => await store.read(named(name), ownRange(options, READ)),
    stream: (name, options) => iterate(keepOutcome(() => store.stream(named(name), ownRange(options, READ)))),
    delete: async (name, options) => await store.delete(named(name), ownOptions(options, DELETE)),
    usage: async (options) => await store.usage(ownOptions(options, WAIT)),
    warm: async (name, options) => await store.warm(named(name), ownRange(options, WARM)),
    fill: async (options) => await store.fill(ownOptions(options, FILL)),
    cacheStatus: async (options) => await store.cacheStatus(ownOptions(options, WAIT)),
  };
}

function checkedObject(object: OpenObject): OpenObject {
  return {
    ...object,
    read: async (offset, into, options) => {
      checkOffset("offset", offset);
      checkBytes("into", into);
      return await object.read(offset, into, ownOptions(options, FETCH));
    },
    stream: (options) => iterate(keepOutcome(() => object.stream(ownRange(options, RANGE)))),
    close: () => object.close(),
    [Symbol.asyncDispose]: () => object.close(),
  };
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
  if (
    typeof source === "object" &&
    source !== null &&
    (Symbol.asyncIterator in source || Symbol.iterator in source)
  )
    return [source, options];
  throw wrongType("source", "a string, a Uint8Array or an iterable of these", source);
}

async function* iterate<T>(items: () => AsyncIterable<T>): AsyncGenerator<T, void, void> {
  yield* items();
}
