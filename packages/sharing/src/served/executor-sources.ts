/* The parts of the server's store that execute the operations of other members. */
import type { Key, KeyRange } from "@holdfast/wire-format";
import type { Lookup, ScanItem } from "@holdfast/item-store/internal";
import type { Publisher } from "../following/publisher.ts";
import type { ScanSources } from "../scans/paged-scan.ts";
import type { TransactionSources } from "../transactions/sources.ts";

/** The dependencies of an executor. */
export interface ExecutorSources extends TransactionSources {
  /** Looks a key up in memory, if its lock is cached and the lease is valid. */
  known(key: Key): Lookup;
  /** All rows of a range, under locks and without checking the lease. Each page is a read view of its own. */
  scan(range: KeyRange, signal?: AbortSignal): AsyncIterable<readonly ScanItem[]>;
  /** The dependencies for scans that do not check the lease. */
  readonly unleased: ScanSources;
  readonly publisher: Publisher;
  /** Called for each shipped write. */
  onWrite(): void;
}
