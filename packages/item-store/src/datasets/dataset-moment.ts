/* One moment of a whole dataset, for a reader that mixes scans with more gets than a transaction can validate. */
import { type Cancel, invariant } from "@holdfast/environment";
import { findBinding } from "../handles/binding.ts";
import { EncodedDataset, type EncodedTransaction, partOfView } from "../values/encoded-dataset.ts";
import type { Encoding } from "../values/codecs.ts";
import { CallOrder } from "./call-order.ts";
import type { Dataset } from "./dataset.ts";
import { partOf } from "./transaction-part.ts";

/** As with a long scan, the blocks of the moment are spared until it is released or garbage-collected. */
export interface DatasetMoment<T> {
  readonly read: <R>(
    body: (items: Pick<EncodedTransaction<T>, "get" | "lifetime" | "scan" | "count">) => Promise<R>,
  ) => Promise<R>;
  readonly release: Cancel;
}

/** True for a dataset of a volume at rest, which does not change, and has no transactions. */
export function isAtRest(dataset: Dataset): boolean {
  return findBinding(dataset)?.live === undefined;
}

/** Captures the present state of a dataset. */
export async function takeMoment<T>(
  dataset: Dataset,
  encoding: Encoding<T>,
  signal: AbortSignal | undefined,
): Promise<DatasetMoment<T>> {
  const [binding, view] = [findBinding(dataset), new EncodedDataset(dataset, encoding)];
  invariant(binding !== undefined, "a dataset has a binding");
  if (binding.live === undefined) return { read: (body) => body(view), release: () => {} };
  const { read, release } = await binding.live.takeMoment(binding.keys.all, signal);
  return {
    read: (body) =>
      read((inner) =>
        body(partOfView(view, () => partOf({ inner, order: new CallOrder(), signal }, binding))),
      ),
    release,
  };
}
