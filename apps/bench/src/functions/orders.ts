/*
 * What the suite and its processes tell each other.
 */

/** The kinds of calls, in the order of their rows. */
export const CALLS = ["put", "put with an expiry", "increment", "transaction", "job", "index page"] as const;
export type CountedCall = (typeof CALLS)[number];

/** The argument of a process that stores keys or reads them, as JSON. */
export interface ReaderSetting {
  readonly task: "load" | "read";
  readonly folder: string;
  readonly keysCount: number;
  readonly settleMs: number;
}
