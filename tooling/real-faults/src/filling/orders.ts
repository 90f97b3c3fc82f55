/*
 * What a run and its processes say to each other.
 */

export const STORE = "cache";
export const OBJECT = "large";

/** The object that each spare fetches into a cache of its own before its turn. */
export const WARM_UP = "warm-up";

/** The header by which the origin tells fetchers apart. */
export const FETCHER_HEADER = "x-fetcher";

/** What all processes of a run share. */
export interface Scene {
  readonly url: string;
  readonly originUrl: string;
  readonly sizeBytes: number;
  /** All processes append their log lines here. */
  readonly logPath: string;
}

/** Only a server serves, and only a fetcher contacts the origin. So a kill of either leaves the readers alive. */
export type Role = "server" | "fetcher" | "reader";

export type Order = "is-serving" | "fill" | "read" | "close";

/** Bytes from `start` up to, but without, `end`. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** A process answers its start and each order with a boolean, and reports each range that it has read and found right. */
export type Report = boolean | Span;
