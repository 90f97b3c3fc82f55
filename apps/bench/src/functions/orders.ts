/*
 * What the suite and its processes tell each other.
 */

/** The kinds of writes, in the order of their rows. */
export const WRITES = ["put", "put with an expiry", "increment", "transaction", "job"] as const;
export type Write = (typeof WRITES)[number];

/** The argument of a process that stores keys or reads them, as JSON. */
export interface ReaderSetting {
  readonly task: "load" | "read";
  readonly folder: string;
  readonly keysCount: number;
  readonly settleMs: number;
}
