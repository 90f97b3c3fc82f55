/* What watches need of a member. */
import type { LogPosition, PlacedRow } from "../types/watch.ts";

/** The reason why a server cannot return changes. */
export type LogProblem = "trimmed" | "ended" | "destroyed" | "too-many";

/** Datasets that may be watched at a time: each answer about the manifest lists them. */
export const WATCHED_DATASETS_MAX = 256;

/** A server's answer about a log. If `problem` is set, the other fields have no meaning. */
export interface LogAnswer {
  readonly problem: LogProblem | undefined;
  /** The end of the log. */
  readonly head: LogPosition;
  readonly rows: readonly PlacedRow[];
}

/** The logs at the server. Calls are repeated at later servers until one answers. */
export interface WatchPorts {
  /** The start of this member's counter of places: a random number below 2^63, so that its places differ from any other history's (J9). */
  readonly countOrigin?: bigint;
  /** The datasets with a log, as of a manifest that is no older than any granted lock (J1). */
  watched(): ReadonlySet<bigint>;
  /** Validates the position `from`. Without a position, starts the log if it does not exist. */
  open(dataset: bigint, from: LogPosition | undefined): Promise<LogAnswer>;
  /** Returns the rows after a position. At the end of the log, the call waits up to a minute for new rows. */
  read(dataset: bigint, after: LogPosition): Promise<LogAnswer>;
}
