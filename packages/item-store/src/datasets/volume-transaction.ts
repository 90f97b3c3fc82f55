/*
 * Transactions over datasets. All datasets share one key space and one journal, so this is one transaction of the store.
 *
 * The gates of the datasets that a run has used are entered after its body, and left before the next run: a body never delays a destruction.
 */
import { checkFunction, type Deferred, copyBytes, deferred } from "@holdfast/environment";
import { hasLifetime, LIFETIME_BYTES } from "@holdfast/segment";
import type { Key } from "@holdfast/wire-format";
import { writeOptionsOf } from "../lifetimes/lifetime-arguments.ts";
import { userValueOf } from "../lifetimes/stored-value.ts";
import type { ItemLifetime } from "../lifetimes/types.ts";
import type { Transaction } from "../transactions.ts";
import { keyName } from "../watches.ts";
import { type Binding, bindingIn } from "./binding.ts";
import { bytesOf } from "./changes.ts";
import type { Bytes, Dataset, DatasetStore, DatasetTransaction } from "./dataset.ts";
import { getMany } from "./get-many.ts";
import { duringAll, type Life } from "./life.ts";

/** The part of a transaction that concerns one dataset. */
export interface TransactionPart extends DatasetTransaction {
  /** The values of several keys in their order, read concurrently. Await it before writing one of these keys. */
  getMany(keys: readonly Bytes[]): Promise<(Uint8Array | undefined)[]>;
}

/** A transaction over any datasets of one volume. */
export interface VolumeTransaction {
  /** The reads and writes of this transaction in `dataset`. */
  in(dataset: Dataset): TransactionPart;
}

/** What the parts of one run share. */
interface Run {
  readonly signal: AbortSignal | undefined;
  /** Each lifetime is judged once, so that two reads of one key agree. */
  judged?: Map<string, Promise<ItemLifetime | undefined>>;
}

/** Runs `run` so that all that it read and wrote happened at one moment. */
export async function transactAcross<T>(
  store: DatasetStore,
  run: (transaction: VolumeTransaction) => Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  checkFunction("run", run);
  let stay: Deferred<void> | undefined;
  const enter = (lives: ReadonlySet<Life>): Promise<void> =>
    new Promise((resolve, reject) => {
      stay = deferred();
      const { promise } = stay;
      // The gates may never be entered, and the caller gets the error anyway.
      promise.catch(() => {});
      const entered = (): Promise<void> => {
        resolve();
        return promise;
      };
      duringAll(lives, entered, signal).catch(reject);
    });
  const body = async (inner: Transaction): Promise<T> => {
    stay?.resolve();
    const lives = new Set<Life>();
    const shared: Run = { signal };
    try {
      return await run({
        in(dataset) {
          const binding = bindingIn(store, "dataset", dataset);
          if (binding.life !== undefined) lives.add(binding.life);
          return partOf(inner, binding, shared);
        },
      });
    } finally {
      if (lives.size > 0) await enter(lives);
    }
  };
  try {
    const result = await store.transaction(body, signal);
    stay?.resolve();
    return result;
  } catch (error) {
    stay?.reject(error);
    throw error;
  }
}

function partOf(inner: Transaction, { keys, life, lifetimes }: Binding, run: Run): TransactionPart {
  const { signal } = run;
  const get = async (key: Key): Promise<Uint8Array | undefined> => {
    const value = await inner.get(key);
    if (life?.isCertain === false) await life.confirm(signal);
    if (!hasLifetime(value)) return value;
    const header = keyName(value.subarray(0, LIFETIME_BYTES));
    run.judged ??= new Map();
    if (!run.judged.has(header)) run.judged.set(header, lifetimes.describe(value, signal));
    return (await run.judged.get(header)) && copyBytes(userValueOf(value));
  };
  return {
    get: async (key) => await get(keys.key(key)),
    getMany: (userKeys) => getMany(keys, userKeys, get),
    put: (key, value, options) =>
      inner.put(keys.key(key), lifetimes.wrap(bytesOf("value", value), writeOptionsOf(options))),
    delete: (key) => inner.del(keys.key(key)),
  };
}
