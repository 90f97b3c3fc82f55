/*
 * What the suite and its processes tell each other, as JSON.
 */
import type { KeySet, Work } from "./mixes.ts";

/** The stores, ours first. */
export const STORE_NAMES = ["holdfast", "better-sqlite3", "lmdb"] as const;
export type StoreName = (typeof STORE_NAMES)[number];

/** When a process is measured: soon after its start, or when its code is compiled and its caches are full. */
export const AGES = ["young", "warm"] as const;
export type Age = (typeof AGES)[number];

/** The argument of a process. */
export interface Setting {
  readonly store: StoreName;
  /** The path of the store's module. */
  readonly module: string;
  readonly folder: string;
  readonly keys: KeySet;
}

/** A run of one process. It is answered with an {@link Outcome}. */
export interface Run {
  readonly type: "run";
  readonly work: Work;
  /** Different for each process, from 1. */
  readonly writer: number;
  readonly isBlocker: boolean;
  /** When the first run of these processes began, by `Date.now`. */
  readonly originMs: number;
  /** The calls begin at once, and count from this time of `Date.now`. */
  readonly countFromMs: number;
  readonly durationMs: number;
}

/** "load" writes all keys. "audit" reads all, and is answered with the sum of their `updatesCount`. */
export type Order = Run | { readonly type: "load" | "audit" };

/** The durations of calls. */
export interface Durations {
  /** Calls in each bucket. */
  readonly counts: readonly number[];
  readonly worstMs: number;
}

/** What a process did after its warm-up. */
export interface Outcome {
  readonly callsCount: number;
  readonly elapsedMs: number;
  /** Of all its threads. */
  readonly processorUs: number;
  readonly residentBytes: number;
  readonly reads: Durations;
  readonly writes: Durations;
  /** Its calls in each second from `originMs`, the warm-up and earlier runs included. */
  readonly callsBySecond: readonly number[];
  /** Items that its transactions wrote, the warm-up and earlier runs included. */
  readonly updatesCount: number;
}
