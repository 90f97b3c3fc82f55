import { createHash } from "node:crypto";

/** A prime, so that the pattern lines up with no block, piece or extent. */
const PERIOD_BYTES = 1_048_573;

/** The bytes of an object. A `Uint8Array` is one. */
export interface Content {
  readonly length: number;
  /** The caller does not change the result. */
  subarray(start: number, end: number): Uint8Array;
}

/** Content of any length that takes 2 MiB of memory, and is equal in every process that uses the same seed. */
export function generatedContent(length: number, seed = 0): Content {
  const period = createHash("shake128", { outputLength: PERIOD_BYTES }).update(String(seed)).digest();
  const twice = Buffer.concat([period, period]);
  return {
    length,
    subarray(start, end) {
      const from = start % PERIOD_BYTES;
      const count = Math.min(end, length) - start;
      const turn = twice.subarray(from, from + PERIOD_BYTES);
      return count <= PERIOD_BYTES ? turn.subarray(0, count) : Buffer.alloc(count, turn);
    },
  };
}
