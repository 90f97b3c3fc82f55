/*
 * The arguments of calls over several datasets. Members and clients declare the same ones, so code can take either kind of volume. A
 * dataset of another volume is refused when the call runs.
 */
import type { EncodedChange, EncodedDataset } from "../values/encoded-dataset.ts";
import type { Change } from "../types/items.ts";
import type { ByteCalls } from "../values/item-calls.ts";

/** A dataset of a member or of a client. */
export type AnyDataset = Pick<ByteCalls, "name" | "get" | "put" | "pages">;

/** One change of a dataset in `volume.batch`. */
export interface DatasetChange extends Change {
  readonly dataset: AnyDataset;
}

/** One change of a view in `volume.batch`. */
export interface ViewChange<T> extends EncodedChange<NoInfer<T>> {
  readonly dataset: EncodedDataset<T>;
}

/** One change in `volume.batch`, to a dataset or to a view. */
export type AnyChange<T = unknown> = DatasetChange | ViewChange<T>;

/** The changes of `volume.batch`. Each value has the type of its own view. */
export type BatchChanges<Values extends readonly unknown[] = readonly unknown[]> = readonly [
  ...{ readonly [Index in keyof Values]: AnyChange<Values[Index]> },
];
