import type { Change, Dataset } from "holdfast";

/** How a database reaches its dataset. */
export interface Connection {
  /** For reads from the cache; undefined while the volume is not open. */
  readonly dataset: Dataset | undefined;
  /** Runs work that may be repeated. */
  read<T>(work: (dataset: Dataset) => Promise<T>): Promise<T>;
  write(changes: readonly Change[]): Promise<void>;
  close(): Promise<void>;
}

/** The connection to a dataset whose volume the program opens and closes itself. */
export function borrowed(dataset: Dataset): Connection {
  return {
    dataset,
    read: (work) => work(dataset),
    write: (changes) => dataset.batch(changes),
    close: () => Promise.resolve(),
  };
}
