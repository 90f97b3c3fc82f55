/*
 * Chooses the metadata grants that a server retires while it serves.
 *
 * The objects tree can grow to a large share of a volume, and shrink again, within one reign. Without retiring, the list of grants would
 * outgrow the record, and the blocks of a tree that has shrunk would stay granted.
 */
import { type Extent, extentCovers, extentEnd, type MetadataGrant } from "@holdfast/alloc-extent/internal";
import { CHUNK_BLOCKS } from "@holdfast/segment/internal";

/** At this number of grants, the fullest one is retired. It is two thirds of the number that a record can list. */
const LISTED_GRANTS_MAX = 32;

/** Unused blocks are a surplus when they exceed 1/n of all granted ones. */
const UNUSED_SHARE = 4;

/**
 * Chooses all or part of one grant to retire. The choice either leaves `keptBlocks` available or has no available blocks itself. Returns
 * undefined if all grants are worth keeping.
 */
export function surplusGrant(metadata: MetadataGrant, keptBlocks: number): Extent | undefined {
  const { availableBlocks, grantedBlocks } = metadata;
  const grants = metadata.grants();
  const spareBlocks = Math.max(0, availableBlocks - keptBlocks);
  const last = grants.at(-1);
  if (last !== undefined && spareBlocks > 2 * keptBlocks && availableBlocks * UNUSED_SHARE > grantedBlocks) {
    // Nodes go to the lowest free block, so the end of the last grant is the emptiest part.
    const lengthBlocks = Math.min(last.lengthBlocks, spareBlocks - (spareBlocks % CHUNK_BLOCKS));
    return { start: extentEnd(last) - BigInt(lengthBlocks), lengthBlocks };
  }
  if (grants.length < LISTED_GRANTS_MAX) return undefined;
  const unused = metadata.unused();
  const [fullest] = grants
    .map((grant) => ({
      grant,
      unusedBlocks: unused.reduce((sum, run) => sum + (extentCovers(grant, run) ? run.lengthBlocks : 0), 0),
    }))
    .sort((a, b) => a.unusedBlocks - b.unusedBlocks);
  return fullest !== undefined && fullest.unusedBlocks <= spareBlocks ? fullest.grant : undefined;
}
