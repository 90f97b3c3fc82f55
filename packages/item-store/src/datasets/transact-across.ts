/*
 * Transactions over datasets. All datasets share one key space and one journal, so this is one transaction of the store.
 *
 * The gates of the datasets that an attempt has used are entered after its body, and left before the next attempt: a body never delays a
 * destruction.
 */
import { checkFunction, type Deferred, deferred } from "@holdfast/environment/internal";
import type { LivingTransaction } from "../transactions/transaction.ts";
import { EncodedDataset, type EncodedTransaction, partOfView } from "../values/encoded-dataset.ts";
import type { AnyDataset } from "./any-dataset.ts";
import { bindingIn } from "../handles/binding.ts";
import { CallOrder } from "./call-order.ts";
import { duringAll, type DatasetExistence } from "../handles/existence.ts";
import { partOf, type Run } from "./transaction-part.ts";
import type { TransactionPart } from "../types/transaction-part.ts";
import type { DatasetStore } from "./dataset-store.ts";

/** The calls that the body of a transaction gets. Users know them as `VolumeTransaction`. */
export interface TransactionAcross {
  /** The reads and writes of this transaction in a view that `dataset.as` returned. */
  in<T>(view: EncodedDataset<T>): EncodedTransaction<T>;
  /** The reads and writes of this transaction in `dataset`. */
  in(dataset: AnyDataset): TransactionPart;
  /**
   * Lets this attempt commit on a full volume, as deletions can. Intended for layers that keep records of their deletions. In total, such
   * transactions must not add more than a few KiB of data, or they use up the reserve that is needed to free space on the volume.
   */
  useReserve?(): void;
  /** Lets watches report each write of this attempt, and not only the last one of each key. Intended for layers that commit several calls together. */
  keepEachWrite?(): void;
  /**
   * Lets the commit of this attempt overtake the member's other operations. Intended for a write that another transaction waits
   * for.
   *
   * @param outerReservations - The `reservations()` of that transaction. The commit does not wait for the keys that they reserve.
   */
  goAlone?(outerReservations?: readonly bigint[]): void;
  /** Identifies the reservations of keys that this attempt has after a conflict. Intended for `goAlone`. */
  reservations?(): readonly bigint[];
  /** Makes the later calls of this attempt, and its commit, wait for `earlier`. Intended for layers that order operations themselves. */
  waitFor?(earlier: Promise<void>): void;
}

/** Calls `run` in a transaction, so that all its reads and writes take effect at a single point in time. */
export async function transactAcross<T>(
  store: DatasetStore,
  run: (transaction: TransactionAcross) => Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  checkFunction("run", run);
  let stay: Deferred<void> | undefined;
  let hasFailed = false;
  /** Enters the gates, and holds them until `stay` settles. Returns undefined if that needed no wait. */
  const enter = (lives: ReadonlySet<DatasetExistence>): Promise<void> | undefined => {
    stay = deferred();
    const { promise } = stay;
    const [first] = lives;
    if (lives.size === 1 && first?.tryDuring(() => promise) !== undefined) return undefined;
    // Prevents an unhandled rejection if the gates are never entered. The caller gets the error anyway.
    promise.catch(() => {});
    return new Promise((resolve, reject) => {
      const entered = (): Promise<void> => {
        resolve();
        return promise;
      };
      duringAll(lives, entered, signal).catch(reject);
    });
  };
  const body = async (inner: LivingTransaction): Promise<T> => {
    stay?.resolve();
    const lives = new Set<DatasetExistence>();
    const shared: Run = { inner, order: new CallOrder(), signal };
    try {
      const result = await run(transactionOf(store, shared, lives));
      if (shared.order.hasQueued) await shared.order.finish();
      return result;
    } finally {
      // The body of a cancelled transaction may end late. It must not enter gates then, because nothing would release
      // them.
      const entering = lives.size > 0 && !hasFailed ? enter(lives) : undefined;
      if (entering !== undefined) await entering;
    }
  };
  try {
    const result = await store.transaction(body, signal);
    stay?.resolve();
    return result;
  } catch (error) {
    hasFailed = true;
    stay?.reject(error);
    throw error;
  }
}

/** @param lives - Collects the `DatasetExistence` of each dataset that the attempt uses. */
function transactionOf(store: DatasetStore, run: Run, lives: Set<DatasetExistence>): TransactionAcross {
  const partIn = (dataset: unknown): TransactionPart => {
    const binding = bindingIn(store, "dataset", dataset);
    if (binding.life !== undefined) lives.add(binding.life);
    return partOf(run, binding);
  };
  function within<T>(view: EncodedDataset<T>): EncodedTransaction<T>;
  function within(dataset: AnyDataset): TransactionPart;
  function within<T>(items: AnyDataset | EncodedDataset<T>): TransactionPart | EncodedTransaction<T> {
    return items instanceof EncodedDataset ? partOfView(items, partIn) : partIn(items);
  }
  return {
    in: within,
    useReserve: () => run.inner.useReserve?.(),
    keepEachWrite: () => run.inner.keepEachWrite?.(),
    goAlone: (outerReservations) => run.inner.goAlone?.(outerReservations),
    reservations: () => run.inner.reservations?.() ?? [],
    waitFor: (earlier) => run.order.writeAfterReading(() => earlier),
  };
}
