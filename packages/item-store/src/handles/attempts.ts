/*
 * Transactions over datasets. All datasets share one key space and one journal, so this is one transaction of the store.
 *
 * The gates of the datasets that an attempt has used are entered after its body, and left before the next attempt: a body never delays a
 * destruction.
 */
import { type Cancel, type Deferred, deferred } from "@holdfast/environment/internal";
import type { TrustingTransaction } from "../transactions/transaction.ts";
import type { DatasetPort } from "./dataset-port.ts";
import { type DatasetExistence, duringAll } from "./existence.ts";
import { isLive } from "./stores.ts";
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
  return (
    moment && {
      read: (body) =>
        moment.read((inner) => body(new TransactionPort(new TransactionAttempt(inner, signal), port))),
      release: moment.release,
    }
  );
}

/** Lets the store repeat `run` until an attempt commits, and keeps the datasets that it uses from being destroyed meanwhile. */
export async function runAttempts<T>(
  store: DatasetPort["store"],
  run: (attempt: TransactionAttempt) => Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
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
  const body = async (inner: TrustingTransaction): Promise<T> => {
    stay?.resolve();
    const attempt = new TransactionAttempt(inner, signal);
    const { order, lives } = attempt;
    try {
      const result = await run(attempt);
      if (order.hasQueued) await order.finish();
      return result;
    } finally {
      // The body of a cancelled transaction may end late. It must not enter gates then, because nothing would release
      // them.
      const entering = lives.size > 0 && !hasFailed ? enter(lives) : undefined;
      if (entering !== undefined) await entering;
    }
  };
  try {
    const result = await (isLive(store)
      ? store.trustingTransaction(body, signal)
      : store.transaction(body, signal));
    stay?.resolve();
    return result;
  } catch (error) {
    hasFailed = true;
    stay?.reject(error);
    throw error;
  }
}
