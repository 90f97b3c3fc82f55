import { MIB } from "@holdfast/environment/internal";

/** Sizes and times of fetching. Simulations lower them. */
export interface FillLimits {
  /** The size of a reader's first piece, which decides the time to its first byte. A power of two, from 64 KiB. */
  readonly pieceBytesMin: number;
  /** The largest piece. A claim keeps at most two of them in memory. */
  readonly pieceBytesMax: number;
  /** The longest prefetch of a sequential reader. */
  readonly aheadBytesMax: number;
  /** A fetch is given up when its origin, or its process, has been silent for this long. */
  readonly stallMs: number;
}

/** The default limits. */
export const DEFAULT_FILL_LIMITS: FillLimits = {
  pieceBytesMin: MIB / 4,
  pieceBytesMax: 8 * MIB,
  aheadBytesMax: 64 * MIB,
  stallMs: 10_000,
};
