/*
 * A server that an operator starts to fence dead processes, or to grow the volume, needs no spare (an extent reserved
 * for a new server's first commit). It borrows blocks (S3 in loans.ts of `@holdfast/volume`): free ones, those of
 * processes that are confirmed dead, or else the last blocks of the grown volume.
 *
 * The server of a volume that grows by itself borrows too, while that volume is too small to have all spares.
 *
 * Other servers never borrow. Servers that keep dying would otherwise move all free space into quarantine.
 */
import { type Extent, extentEnd, ExtentSet } from "@holdfast/alloc-extent/internal";
import type { BlockDevice } from "@holdfast/environment";
import type { CommitRecord } from "@holdfast/quorum";
import {
  firstBlocks,
  grownLayout,
  loansOf,
  NodeStore,
  orphansAfter,
  recordedWriters,
  repayLoans,
  sizesFor,
  SPARES_ENOUGH,
  truncationOf,
  unusedBlockRuns,
  type VolumeLayout,
  VolumeState,
} from "@holdfast/volume/internal";
import type { VolumeTrees } from "../commits/volume-trees.ts";

/** The facts that let a server start on a volume that has no spare. */
export interface Rescue {
  /** Processes that can never write again, by the operator's word. */
  readonly fenced: ReadonlySet<bigint>;
  /** The size that the volume is to have. */
  readonly growsToBlocks?: bigint | undefined;
  /** True: no blocks are borrowed on a volume that is large enough to have all spares. */
  readonly isOnlyWhileSmall?: boolean;
}

/** The volume that a server has adopted. */
export interface AdoptedVolume {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  /** The layout as of the adopted commit record. */
  readonly layout: VolumeLayout;
  readonly adopted: CommitRecord;
}

/** Fewest blocks that hold a server's second commit. */
const LOAN_BLOCKS_MIN = 64;

/**
 * The most extents that a server borrows. If the server dies, each becomes an entry in the record's list of former
 * servers' grants (orphans).
 */
const LOAN_EXTENTS_MAX = 8;

/**
 * The blocks that the server borrows for its opening commit. Empty if there is a spare extent, or if too few blocks are
 * unused.
 */
export async function loanFor(
  volume: AdoptedVolume,
  { fenced, growsToBlocks, isOnlyWhileSmall = false }: Rescue,
): Promise<readonly Extent[]> {
  const { device, fsid, layout, adopted } = volume;
  const found = VolumeState.decode(adopted.payload);
  if (found.spares.length > 0) return [];
  const { grantBlocks, sparesCount } = sizesFor(layout.dataCount);
  if (isOnlyWhileSmall && sparesCount >= SPARES_ENOUGH) return [];
  const nodes = new NodeStore(device, fsid);
  const state = { ...found, orphans: orphansAfter(found, adopted) };
  const dead = new Set([...fenced, ...(await recordedWriters(adopted, nodes)).confirmed]);
  const data = { start: layout.dataBlock, lengthBlocks: Number(layout.dataCount) };
  const runs = await unusedBlockRuns(
    { state, nodes, data, dead },
    { blocks: grantBlocks, runBlocks: LOAN_BLOCKS_MIN },
  );
  const loan = firstBlocks(runs.slice(0, LOAN_EXTENTS_MAX), grantBlocks);
  if (new ExtentSet(loan).blockCount >= LOAN_BLOCKS_MIN) return loan;
  if (growsToBlocks === undefined || growsToBlocks <= layout.blockCount) return [];
  // As a last resort, the server borrows the final blocks of the area that the growth will add. The server that later
  // records this loan can then derive the volume's new size from where the extent ends.
  const taken = new ExtentSet(state.orphans);
  const last = { start: growsToBlocks - 1n - BigInt(grantBlocks), lengthBlocks: grantBlocks };
  while (taken.overlaps(last)) last.start -= BigInt(grantBlocks);
  const isThere = (await truncationOf(device, { ...layout, blockCount: growsToBlocks })) === undefined;
  return isThere && last.start >= layout.blockCount ? [last] : [];
}

/**
 * Records that this server has borrowed blocks for its first commit: removes them from the trees, and grows the volume
 * if some lie beyond its end. It must be the first change of a reign.
 */
export async function repay(trees: VolumeTrees, layout: VolumeLayout): Promise<void> {
  const loans = loansOf(trees.state);
  const end = loans.map(extentEnd).reduce((a, b) => (a > b ? a : b), 0n);
  if (end > layout.blockCount)
    await trees.grow({ former: layout, grown: grownLayout(layout, end - layout.superCopyBlock) }, loans);
  await repayLoans(
    trees,
    loans.filter((loan) => loan.start < layout.blockCount),
  );
}
