/* The tokens that a server of named locks may grant. */

/** Consecutive tokens. */
export interface TokenRange {
  readonly first: bigint;
  /** The token behind the last one. */
  readonly end: bigint;
}
