/* Reads many keys. The keys that are in memory are read synchronously, and the others with bounded concurrency. */
import { copyBytes, defer, type MaybePromise } from "@holdfast/environment/internal";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { TRANSACTION_READS_MAX, type TrustingTransaction } from "../transactions/transaction.ts";
import { beginningAgain } from "../scans/begin-again.ts";
import type { LiveItemStore } from "./stores.ts";

/**
 * The maximum number of concurrent reads per call: enough to keep a disk busy, few enough that other calls do not queue
 * behind thousands.
 */
export const READS_AT_ONCE_MAX = 32;

/** The results of `read` in the order of the keys. No read starts after one has failed. */
export function readEach<K, T>(keys: readonly K[], read: (key: K) => MaybePromise<T>): MaybePromise<T[]> {
  const values: T[] = Array(keys.length);
  const unread = keys.entries();
  let hasFailed = false;
  /** Reads keys until one read is asynchronous, and returns the promise of that read. */
  const readOn = (): Promise<void> | undefined => {
    for (const [index, key] of unread) {
      if (hasFailed) return undefined;
      const value = read(key);
      if (value instanceof Promise) return value.then((found) => void (values[index] = found));
      values[index] = value;
    }
    return undefined;
  };
  const first = readOn();
  if (first === undefined) return values;
  const work = async (begun?: Promise<void>): Promise<void> => {
    try {
      for (let waiting = begun ?? readOn(); waiting !== undefined; waiting = readOn()) await waiting;
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  };
  const othersCount = Math.min(keys.length, READS_AT_ONCE_MAX) - 1;
  return Promise.all([work(first), ...Array.from({ length: othersCount }, () => work())]).then(() => values);
}

/**
 * Copies of the rows that keys have at one moment, whatever is in memory. More keys than a transaction may read are read from a read view of
 * their whole dataset, `range`.
 */
export async function readInIsolation(
  store: LiveItemStore,
  { keys, range }: { readonly keys: readonly Key[]; readonly range: KeyRange },
  signal: AbortSignal | undefined,
): Promise<(Uint8Array | undefined)[]> {
  if (keys.length <= TRANSACTION_READS_MAX) return await store.trustingTransaction(reading(keys), signal);
  return await beginningAgain(async () => {
    const readView = await store.takeReadView(range, signal);
    using _ = defer(() => readView.release());
    const parts = [];
    for (let start = 0; start < keys.length; start += TRANSACTION_READS_MAX)
      parts.push(await readView.read(reading(keys.slice(start, start + TRANSACTION_READS_MAX))));
    return parts.flat();
  });
}

function reading(
  keys: readonly Key[],
): (transaction: TrustingTransaction) => Promise<(Uint8Array | undefined)[]> {
  return async (transaction) =>
    (await readEach(keys, (key) => transaction.getLiving(key))).map((row) => row && copyBytes(row));
}
