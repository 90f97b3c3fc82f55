/* The facade of a transaction over the datasets of a volume. */
import { checkFunction } from "@holdfast/environment/internal";
import { portIn } from "./handle-ports.ts";
import { runAttempts, type TransactionAttempt, TransactionPort } from "../handles/transaction-port.ts";
import type { TransactionPart } from "../types/transaction-part.ts";
import { EncodedDataset, type EncodedTransaction, partOfView } from "../values/encoded-dataset.ts";
import type { AnyDataset } from "./any-dataset.ts";
import type { DatasetStore } from "./dataset-store.ts";
import { partOf } from "../handles/transaction-part.ts";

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
  return await runAttempts(store, (attempt) => run(transactionOf(store, attempt)), signal);
}

function transactionOf(store: DatasetStore, attempt: TransactionAttempt): TransactionAcross {
  const { inner } = attempt;
  const partIn = (dataset: unknown): TransactionPart =>
    partOf(new TransactionPort(attempt, portIn(store, "dataset", dataset)));
  function within<T>(view: EncodedDataset<T>): EncodedTransaction<T>;
  function within(dataset: AnyDataset): TransactionPart;
  function within<T>(items: AnyDataset | EncodedDataset<T>): TransactionPart | EncodedTransaction<T> {
    return items instanceof EncodedDataset ? partOfView(items, partIn) : partIn(items);
  }
  return {
    in: within,
    useReserve: () => inner.useReserve?.(),
    keepEachWrite: () => inner.keepEachWrite?.(),
    goAlone: (outerReservations) => inner.goAlone?.(outerReservations),
    reservations: () => inner.reservations?.() ?? [],
    waitFor: (earlier) => attempt.waitFor(earlier),
  };
}
