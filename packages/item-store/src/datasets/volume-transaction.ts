import type { TransactionPart } from "../types/transaction-part.ts";
import type { EncodedDataset, EncodedTransaction } from "../values/encoded-dataset.ts";
import type { AnyDataset } from "./any-dataset.ts";
import type { Dataset } from "./dataset.ts";
import type { TransactionAcross } from "./transact-across.ts";

/** A transaction over any datasets of one volume. */
export interface VolumeTransaction extends TransactionAcross {
  /** The reads and writes of this transaction in a view that `dataset.as` returned. */
  in<T>(view: EncodedDataset<T>): EncodedTransaction<T>;
  /** The reads and writes of this transaction in `dataset`. */
  in(dataset: Dataset): TransactionPart;
  /** The reads and writes of this transaction in a dataset that is typed as either a member's or a client's. */
  in(dataset: AnyDataset): TransactionPart;
}
