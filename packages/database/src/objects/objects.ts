/* An object store of a database: strict options, and calls that the handle's `close` waits for. */
import type { IndependenceOptions } from "@holdfast/datasets";
import {
  checkBoolean,
  checkSignal,
  keepOutcome,
  oneOf,
  type OptionChecks,
  optionsOf,
  settling,
  SIGNAL_OPTIONS,
  type SignalOptions,
} from "@holdfast/environment/internal";
import { OBJECT_OPTIONS } from "@holdfast/member/internal";
import { CallChecks, isInMigration } from "@holdfast/mistakes";
import type { ObjectStore, OpenObject } from "@holdfast/object-store";
import { WEIGHTS } from "@holdfast/item-store/internal";
import { lastingStore, openStores } from "@holdfast/volume-node";
import { CallReporter } from "../calls/call-reporter.ts";
import { closerOf, closeWithScope, steps } from "../handle/dropped.ts";
import { ObjectWrites } from "./object-writes.ts";
import { checkedLater } from "../calls/options.ts";
import type { Scope } from "../handle/scope.ts";

/** Named objects of any size, such as uploaded files. A write resolves when it is durable. */
export type Objects = Pick<
  ObjectStore,
  "name" | "put" | "append" | "stat" | "list" | "listFolder" | "open" | "read" | "stream" | "delete" | "usage"
>;

/** How to open an object store. */
export interface ObjectsOptions extends IndependenceOptions, SignalOptions {
  /** If false, a missing store is not created. Default true. */
  readonly create?: boolean | undefined;
  /** The most bytes that the store may hold; `Infinity` removes the limit. It is kept on the volume. */
  readonly limitBytes?: number | undefined;
  /** Objects have no other encoding. It must be named if `open` has a codec, which does not apply to them. */
  readonly encoding?: "bytes" | undefined;
}

const STORE: OptionChecks<ObjectsOptions> = {
  create: checkBoolean,
  limitBytes: checkedLater,
  encoding: oneOf("bytes"),
  independent: checkBoolean,
  signal: checkSignal,
};
const { APPEND, DELETE, FETCH, FOLDER, LIST, OPEN, PUT, RANGE, READ } = OBJECT_OPTIONS;

/** See `Database.objects`. */
export async function openObjects(
  scope: Scope,
  name: string,
  given: ObjectsOptions | undefined,
): Promise<Objects> {
  const { encoding: _, independent, ...options } = optionsOf(given, STORE);
  if (options.limitBytes !== undefined) scope.checkWritable();
  const stores = await scope.call(() =>
    openStores(
      scope.volume,
      name,
      scope.isReadOnly || isInMigration() ? { ...options, create: false } : options,
      (work) => (volume, membership) => scope.shared.withRoom(volume, 0, () => work(volume, membership)),
    ),
  );
  const store = lastingStore(stores, name);
  const writes = new ObjectWrites(scope.shared, stores);
  const reporter = new CallReporter(scope.shared, { collection: name });
  const stepsOf = <T>(call: string, begin: () => AsyncIterator<T>): AsyncGenerator<T, void, void> =>
    reporter.steps(call, steps(scope, keepOutcome(begin)));
  const checks = new CallChecks(
    { bodies: scope.shared.bodies, clock: scope.shared },
    { of: "store", independent },
  );
  const read = <R>(call: string, work: () => Promise<R>): Promise<R> =>
    reporter.run(call, "other", () => scope.call(work));
  const change = <R>(call: string, work: () => Promise<R>): Promise<R> =>
    reporter.run(call, "other", () =>
      settling(() => {
        checks.plain(call);
        return scope.write(work, WEIGHTS.heavy);
      }),
    );
  return {
    name,
    put: (object, source, options) =>
      change("put", () => writes.put(object, source, optionsOf(options, PUT))),
    append: (object, source, options) =>
      change("append", () => writes.append(object, source, optionsOf(options, APPEND))),
    delete: (object, options) => change("delete", () => writes.delete(object, optionsOf(options, DELETE))),
    stat: (object, options) => read("stat", () => store.stat(object, optionsOf(options, FETCH))),
    read: (object, options) => read("read", () => store.read(object, optionsOf(options, READ))),
    usage: (options) => read("usage", () => store.usage(optionsOf(options, SIGNAL_OPTIONS))),
    list: (options) => stepsOf("list", () => store.list(optionsOf(options, LIST))),
    listFolder: (prefix, options) =>
      stepsOf("listFolder", () => store.listFolder(prefix, optionsOf(options, FOLDER))),
    stream: (object, options) => stepsOf("stream", () => store.stream(object, optionsOf(options, READ))),
    open: (object, options) =>
      read("open", async () => owned(scope, reporter, await store.open(object, optionsOf(options, OPEN)))),
  };
}

/** Wraps an open object so that it closes with its handle, or when it and all its methods and streams are garbage-collected. */
function owned(scope: Scope, reporter: CallReporter, object: OpenObject): OpenObject {
  const reads = new Set<Promise<unknown>>();
  const end = closerOf(scope, object);
  // `reads` serves to detect garbage collection: all methods and pending reads refer to it, and the scope does not.
  const forget = closeWithScope(scope, reads, end);
  const close = (): Promise<void> => {
    forget();
    return end();
  };
  const reading = <T>(work: () => Promise<T>): Promise<T> => {
    const read = scope.call(work);
    reads.add(read);
    return read.finally(() => reads.delete(read));
  };
  return {
    ...object,
    read: (offset, into, options) =>
      reporter.run("read", "other", () =>
        reading(() => object.read(offset, into, optionsOf(options, FETCH))),
      ),
    stream: (options) =>
      reporter.steps(
        "stream",
        steps(
          scope,
          keepOutcome(() => object.stream(optionsOf(options, RANGE))),
          reading,
        ),
      ),
    close,
    [Symbol.asyncDispose]: close,
  };
}
