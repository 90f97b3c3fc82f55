/* A read view of a dataset that can serve more than one transaction. */
import { andThen, type Cancel, type MaybePromise } from "@holdfast/environment/internal";
import { hasLifetime, readLifetime } from "@holdfast/segment/internal";
import type { Key } from "@holdfast/wire-format";
import {
  type DatasetPort,
  inSameReadView,
  planOf,
  readEach,
  type ReadView,
  type RowCursor,
  type DatasetScanOptions as ScanOptions,
  TransactionAttempt,
  TransactionPort,
  UNKNOWN,
  userValueOf,
  VisitedRows,
} from "@holdfast/item-store/internal";

/**
 * A read view of a whole dataset, for any number of read-only bodies. As with a long scan, the server postpones
 * reusing its blocks until it is released.
 */
export interface DatasetReadView {
  read<R>(body: (items: TransactionPort) => Promise<R>): Promise<R>;
  /** The living items of a range without ephemeral ones. They need no object each. With `isPassing`, few of their blocks are cached. */
  readonly rows: (range: ScanOptions, isPassing: boolean) => RowCursor;
  /** The values of these keys, without the books of a transaction. They must not be changed. */
  readonly getMany: (keys: readonly string[]) => Promise<(Uint8Array | undefined)[]>;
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
  const { readView: view, release } = readView;
  const checked = async <T>(found: T): Promise<T> => {
    port.checkReadable();
    view.sources.check();
    await port.settled(signal);
    return await port.confirmed(found, signal);
  };
  const rows = (range: ScanOptions, isPassing: boolean): RowCursor => {
    const visited = new VisitedRows(view, planOf(port.keys, range, "lent"), isPassing);
    return {
      visit: async (visitor) => await checked(await visited.visit(visitor)),
      close: () => visited.close(),
    };
  };
  const getMany: DatasetReadView["getMany"] = async (keys) =>
    await checked(await readEach(keys, (key) => livingValueOf(view, port.keys.key(key))));
  return { read, rows, getMany, release };
}

function livingValueOf(view: ReadView, key: Key): MaybePromise<Uint8Array | undefined> {
  const known = view.tryGet(key);
  return andThen(known === UNKNOWN ? inSameReadView(view, () => view.get(key)) : known, (stored) =>
    hasLifetime(stored)
      ? andThen(view.isAlive(readLifetime(stored)), (isAlive) => (isAlive ? userValueOf(stored) : undefined))
      : stored && userValueOf(stored),
  );
}
