/* A read view of a dataset that can serve more than one transaction. */
import type { Cancel } from "@holdfast/environment/internal";
import type { DatasetPort } from "./dataset-port.ts";
import { TransactionAttempt, TransactionPort } from "./transaction-port.ts";

/**
 * A read view of a whole dataset, for any number of read-only bodies. As with a long scan, the server postpones
 * reusing its blocks until it is released.
 */
export interface DatasetReadView {
  read<R>(body: (items: TransactionPort) => Promise<R>): Promise<R>;
  readonly release: Cancel;
}

/** Takes a read view of a dataset. Undefined for a volume at rest, where nothing changes. */
export async function takeReadView(
  port: DatasetPort,
  signal: AbortSignal | undefined,
): Promise<DatasetReadView | undefined> {
  const readView = await port.live?.takeReadView(port.keys.all, signal);
  if (readView === undefined) return undefined;
  const read: DatasetReadView["read"] = (body) =>
    readView.read((inner) => body(new TransactionPort(new TransactionAttempt(inner, signal), port)));
  return { read, release: readView.release };
}
