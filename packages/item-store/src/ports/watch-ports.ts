/* What watches need of a member. */
import type { LogPosition, PlacedRow } from "../types/watch.ts";

/** Why a server has no changes to give. */
export type LogProblem = "trimmed" | "ended" | "destroyed" | "too-many";

/** Datasets that may be watched at a time: each answer about the manifest lists them. */
export const WATCHED_DATASETS_MAX = 256;

/** A server's answer about a log. With a problem the other fields mean nothing. */
export interface LogAnswer {
  readonly problem: LogProblem | undefined;
  /** The end of the log. */
  readonly head: LogPosition;
  readonly rows: readonly PlacedRow[];
}

/** The logs at the server. Calls are repeated at later servers until one answers. */
export interface WatchPorts {
  /** Where this member's counter of places begins: a random number below 2^63, so that no other history has its places (J9). */
  readonly countOrigin?: bigint;
  /** The datasets with a log, as of a manifest that is no older than any granted lock (J1). */
  watched(): ReadonlySet<bigint>;
  /** Checks a position; without one, starts the log if there is none. */
  open(dataset: bigint, from: LogPosition | undefined): Promise<LogAnswer>;
  /** The next rows. At the head it waits for some, up to a minute. */
  read(dataset: bigint, after: LogPosition): Promise<LogAnswer>;
}
