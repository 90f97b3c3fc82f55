/* A moment of a dataset that outlasts one transaction. */
import type { Cancel } from "@holdfast/environment/internal";
import type { DatasetPort } from "./dataset-port.ts";
import { TransactionAttempt, TransactionPort } from "./transaction-port.ts";

/** One moment of a whole dataset, for any number of bodies that only read. As with a long scan, its blocks are spared until it is released. */
export interface DatasetMoment {
  read<R>(body: (items: TransactionPort) => Promise<R>): Promise<R>;
  readonly release: Cancel;
}

/** Captures the present state of a dataset. Undefined at rest, where nothing changes. */
export async function takeMoment(
  port: DatasetPort,
  signal: AbortSignal | undefined,
): Promise<DatasetMoment | undefined> {
  const moment = await port.live?.takeMoment(port.keys.all, signal);
  if (moment === undefined) return undefined;
  const read: DatasetMoment["read"] = (body) =>
    moment.read((inner) => body(new TransactionPort(new TransactionAttempt(inner, signal), port)));
  return { read, release: moment.release };
}
