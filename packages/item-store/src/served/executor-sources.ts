/* What the server's store executes operations with. */
import type { Key, KeyRange } from "@holdfast/wire-format";
import type { Publisher } from "../following/publisher.ts";
import type { ScanItem } from "../types/items.ts";
import type { Lookup } from "../caching/read-cache.ts";
import type { ScanSources } from "../scans/scan.ts";
import type { RoundSources } from "./rounds.ts";

/** What an executor works with. */
export interface ExecutorSources extends RoundSources {
  /** Looks a key up in memory, if its lock is cached and the lease is valid. */
  known(key: Key): Lookup;
  /** All rows of a range, under locks and without a look at the lease. Each page is a moment of its own. */
  scan(range: KeyRange, signal?: AbortSignal): AsyncIterable<readonly ScanItem[]>;
  /** The sources of such a scan. */
  readonly unleased: ScanSources;
  readonly publisher: Publisher;
  /** Called for each shipped write. */
  onWrite(): void;
}
