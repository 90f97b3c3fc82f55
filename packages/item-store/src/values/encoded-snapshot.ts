/* Read-only encoded views: for snapshots, and for layers that implement writes themselves. */
import type { Encoding } from "./codecs.ts";
import { type ByteItems, EncodedDataset } from "./encoded-dataset.ts";

type Read = "get" | "getMany" | "scan" | "count";

/** The items of a snapshot with text keys and decoded values. */
export type EncodedSnapshot<T> = Pick<EncodedDataset<T>, Read>;

/** The reads of a dataset in bytes. */
export type ByteReads = Required<Pick<ByteItems, Read | "lifetime" | "view" | "pages" | "watch">>;

/** The reads of a dataset with text keys and decoded values. */
export type EncodedReads<T> = Pick<EncodedDataset<T>, Read | "lifetime" | "watch">;

const NO_WRITES = {
  put: refuse,
  delete: refuse,
  batch: refuse,
  deleteRange: refuse,
  increment: refuse,
  compareAndSet: refuse,
};

/** The view of a snapshot of a member or a client. */
export function snapshotView<T>(items: Pick<ByteItems, Read>, encoding: Encoding<T>): EncodedSnapshot<T> {
  return new EncodedDataset({ ...NO_WRITES, ...readsOf(items), lifetime: refuse }, encoding);
}

/** The view of the reads of a dataset. */
export function readingView<T>(items: ByteReads, encoding: Encoding<T>): EncodedReads<T> {
  const rest = {
    lifetime: items.lifetime.bind(items),
    view: items.view.bind(items),
    pages: items.pages.bind(items),
    watch: items.watch.bind(items),
  };
  return new EncodedDataset({ ...NO_WRITES, ...readsOf(items), ...rest }, encoding);
}

function readsOf(items: Pick<ByteItems, Read>): Pick<ByteItems, Read> {
  return {
    get: (key, options) => items.get(key, options),
    getMany: (keys, options) => items.getMany(keys, options),
    scan: (options) => items.scan(options),
    count: (options) => items.count(options),
  };
}

function refuse(): Promise<never> {
  return Promise.reject(new TypeError("a view of a snapshot has only get, getMany, scan and count"));
}
