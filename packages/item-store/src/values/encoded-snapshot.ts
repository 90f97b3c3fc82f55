/* The encoded view of a snapshot. */
import type { Encoding } from "./codecs.ts";
import { type ByteItems, EncodedDataset } from "./encoded-dataset.ts";

type Read = "get" | "getMany" | "scan" | "count";

/** The items of a snapshot with text keys and decoded values. */
export type EncodedSnapshot<T> = Pick<EncodedDataset<T>, Read>;

/** The view of a snapshot of a member or a client. */
export function snapshotView<T>(items: Pick<ByteItems, Read>, encoding: Encoding<T>): EncodedSnapshot<T> {
  const calls: ByteItems = {
    get: (key, options) => items.get(key, options),
    getMany: (keys, options) => items.getMany(keys, options),
    scan: (options) => items.scan(options),
    count: (options) => items.count(options),
    lifetime: refuse,
    put: refuse,
    delete: refuse,
    batch: refuse,
    deleteRange: refuse,
    increment: refuse,
    compareAndSet: refuse,
  };
  return new EncodedDataset(calls, encoding);
}

function refuse(): Promise<never> {
  return Promise.reject(new TypeError("a view of a snapshot has only get, getMany, scan and count"));
}
