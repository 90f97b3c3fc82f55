/*
 * Runs of blocks, and whether some of them cover others.
 */
import type { BlockExtent } from "@holdfast/environment";

/** The block behind a run. */
export function endOf(run: BlockExtent): bigint {
  return run.start + BigInt(run.lengthBlocks);
}

/** The first block of `run` that is in none of `runs`; undefined when they cover it. */
export function firstOutside(run: BlockExtent, runs: readonly BlockExtent[]): bigint | undefined {
  let at = run.start;
  const end = endOf(run);
  while (at < end) {
    const around = runs.find((one) => one.start <= at && endOf(one) > at);
    if (around === undefined) return at;
    at = endOf(around);
  }
  return undefined;
}

/** True if two runs have a block in common. */
export function overlap(a: BlockExtent, b: BlockExtent): boolean {
  return a.start < endOf(b) && b.start < endOf(a);
}
