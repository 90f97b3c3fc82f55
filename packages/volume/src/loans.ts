/*
 * Blocks for a server that finds no spare (decision 1).
 *
 * An opening commit changes no tree. So such a server borrows blocks that a tree still lists as free or quarantined, and its next commit
 * removes them from there.
 *
 * While a record has no spare, its grants and orphans take precedence over the free space and the quarantine (S3). Every writer that starts
 * from such a record calls `repayLoans` before it takes or frees a block.
 */
import {
  type Extent,
  extentBetween,
  ExtentSet,
  type FreeSpace,
  type QuarantineEntry,
} from "@holdfast/alloc-extent/internal";
import type { VolumeState } from "./volume-state.ts";

/** The trees that list blocks which nobody uses. */
export interface UnusedBlocks {
  readonly free: FreeSpace;
  quarantined(): AsyncIterable<QuarantineEntry>;
  quarantine(extent: Extent, owner: bigint, term: bigint): Promise<void>;
  unquarantine(entry: QuarantineEntry): Promise<void>;
}

/** The extents of a record that may be borrowed. */
export function loansOf({ spares, metadataGrants, orphans }: VolumeState): readonly Extent[] {
  return spares.length > 0 ? [] : [...metadataGrants, ...orphans];
}

/** Removes these blocks from the free space and from the quarantine, as far as they are there. */
export async function repayLoans(trees: UnusedBlocks, loans: readonly Extent[]): Promise<void> {
  const taken = new ExtentSet(loans);
  const free: Extent[] = [];
  for await (const extent of trees.free.extents())
    if (taken.overlaps(extent)) free.push(...new ExtentSet(taken.gapsIn(extent)).gapsIn(extent));
  for (const extent of free) await trees.free.remove(extent);
  const entries: QuarantineEntry[] = [];
  for await (const entry of trees.quarantined()) if (taken.overlaps(entry.extent)) entries.push(entry);
  for (const entry of entries) {
    await trees.unquarantine(entry);
    for (const rest of taken.gapsIn(entry.extent)) await trees.quarantine(rest, entry.owner, entry.term);
  }
}

/** What is left of `extents` without the blocks of `taken`. */
export function withoutBlocks<T extends Extent>(
  extents: readonly T[],
  taken: readonly Extent[],
): readonly T[] {
  const blocks = new ExtentSet(taken);
  return extents.flatMap((extent) =>
    blocks.gapsIn(extent).map(({ start, lengthBlocks }) => ({ ...extent, start, lengthBlocks })),
  );
}

/** The first `blocks` blocks of `runs`, or all of them. */
export function firstBlocks(runs: readonly Extent[], blocks: number): readonly Extent[] {
  const taken: Extent[] = [];
  let left = blocks;
  for (const run of runs) {
    if (left === 0) break;
    const part = run.lengthBlocks > left ? extentBetween(run.start, run.start + BigInt(left)) : run;
    taken.push(part);
    left -= part.lengthBlocks;
  }
  return taken;
}
