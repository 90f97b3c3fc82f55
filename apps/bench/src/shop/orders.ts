/* What the suite and its processes tell each other, as JSON. */

/** The argument of a process. */
export interface Setting {
  readonly store: "holdfast" | "better-sqlite3" | "redis";
  /** The path of the store's module, if the suite has built it. */
  readonly module: string;
  /** A folder, or the socket of Redis. */
  readonly location: string;
  readonly customersCount: number;
  /** A multiple of {@link DATASETS_PER_TENANT}. The peers ignore it. */
  readonly datasetsCount: number;
}

/** One request to the shop. */
export interface Visit {
  readonly type: "visit";
  /** Unique in a run. */
  readonly serial: number;
  readonly customer: number;
  readonly buys: boolean;
}

/** The processor time of a process since its start, and its memory now. */
export interface Use {
  readonly processorUs: number;
  readonly residentBytes: number;
}

/** Visits overlap, so each is answered with its own text. "look" is answered with a {@link Use}. */
export type Order = Visit | { readonly type: "fill" | "look" };

/** Hits, sessions, users and orders. */
export const DATASETS_PER_TENANT = 4;
