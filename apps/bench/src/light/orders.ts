/*
 * What the suite and its processes tell each other, as JSON.
 */
import type { Durations } from "../mixes/orders.ts";

/** The argument of a process. */
export interface Setting {
  /** "timers" has no store. It shows what making the calls costs by itself. */
  readonly store: "holdfast" | "better-sqlite3" | "redis" | "timers";
  /** The path of the store's module, if the suite has built it. */
  readonly module: string;
  /** A folder, or the socket of Redis. */
  readonly location: string;
  readonly keysCount: number;
  /** Writes do not wait for the disk. */
  readonly isRelaxed: boolean;
  /** "single puts" are made one after the other, without a pause. "rare" calls write items that expire, if the store has them. */
  readonly calls: "light" | "rare" | "single puts";
}

/**
 * "load" writes all keys. "begin" starts the calls, which go on until the process ends. "look" is answered with a {@link Look}.
 */
export type Order = "load" | "begin" | "look";

/** What has happened since the last look. */
export interface Look {
  readonly elapsedMs: number;
  /** Of all threads. */
  readonly processorUs: number;
  /** Voluntary context switches of all threads. */
  readonly wakesCount: number;
  readonly residentBytes: number;
  readonly gets: Durations;
  readonly puts: Durations;
}
