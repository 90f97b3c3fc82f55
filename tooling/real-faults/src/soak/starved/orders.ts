/* What the run `starved` and its processes tell each other. All times are of `sharedNowMs`. */

export const STORE_NAMES = ["holdfast", "sqlite"] as const;

export type StoreName = (typeof STORE_NAMES)[number];

/** The argument of a process, as JSON. An auditor only reads the counters. */
export interface Setting {
  readonly role: "worker" | "script" | "auditor";
  readonly store: StoreName;
  /** The path of the store's module. */
  readonly module: string;
  readonly folder: string;
}

/** The requests of one worker. Their numbers rise from `firstNumber`, and are also the data of their jobs. */
export interface Schedule {
  readonly firstNumber: number;
  readonly count: number;
  readonly firstMs: number;
  readonly everyMs: number;
}

export type Order = ({ readonly type: "serve" } & Schedule) | { readonly type: "close" };

export interface Counters {
  readonly requests: number;
  readonly scripts: number;
  /** The jobs that are still in the queue. */
  readonly waiting: number;
}

export type Note =
  | { readonly type: "opened" }
  | {
      readonly type: "answered";
      readonly number: number;
      readonly plannedMs: number;
      readonly tookMs: number;
    }
  | { readonly type: "failed"; readonly error: string }
  | { readonly type: "job-ran"; readonly number: number }
  | { readonly type: "counted"; readonly counters: Counters }
  /** This process has lost its membership. */
  | { readonly type: "lost" }
  /** This process, as the server, has evicted a member. */
  | { readonly type: "evicted"; readonly rid: string }
  | { readonly type: "elected"; readonly term: number; readonly rid: string; readonly atMs: number }
  | { readonly type: "handed-over"; readonly term: number; readonly successor: string };

/** The monotonic clock that all processes of a host share. */
export function sharedNowMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}
