/* The tokens that a server of named locks may grant. */

/** Consecutive tokens. */
export interface TokenRange {
  readonly first: bigint;
  /** The end of the range, exclusive. */
  readonly end: bigint;
}
