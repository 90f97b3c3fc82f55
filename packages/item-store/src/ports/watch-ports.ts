/* The port through which watches read change logs from the server. */
import type { LogPosition, PlacedRow } from "../types/watch.ts";

/** The reason why a server cannot return changes. */
export type LogProblem = "trimmed" | "ended" | "destroyed" | "too-many";

/** The maximum number of watched datasets. It is limited because each reply with the manifest lists them. */
export const WATCHED_DATASETS_MAX = 256;

/** A server's answer about a log. If `problem` is set, the other fields have no meaning. */
export interface LogAnswer {
  readonly problem: LogProblem | undefined;
  /** The end of the log. */
  readonly head: LogPosition;
  readonly rows: readonly PlacedRow[];
}

/** The change logs at the server. Calls are retried after each fail-over until a server answers. */
export interface WatchPorts {
  /**
   * The start value of this member's counter for log places. It is random and below 2^63, so that positions differ from
   * those in any other copy of the volume (J9).
   */
  readonly countOrigin?: bigint;
  /** The datasets with a log, as of a manifest that is no older than any granted lock (J1). */
  watched(): ReadonlySet<bigint>;
  /** Validates the position `from`. Without a position, starts the log if it does not exist. */
  open(dataset: bigint, from: LogPosition | undefined): Promise<LogAnswer>;
  /** Returns the rows after a position. At the end of the log, the call waits up to a minute for new rows. */
  read(dataset: bigint, after: LogPosition): Promise<LogAnswer>;
}
