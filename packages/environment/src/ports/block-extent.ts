/** A run of blocks on a device. */
export interface BlockExtent {
  /** Number of the first block. */
  readonly start: bigint;
  /** How many blocks it has, at least 1. */
  readonly lengthBlocks: number;
}
