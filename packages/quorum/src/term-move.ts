/*
 * Terms move to a new extent when their banks are held or worn (docs/internals/protocols/election.md, rule T7).
 *
 * The old area is never prepared again. Its newest record names the extent, so a process that knows only the first slots can find it.
 */
import type { BlockExtent } from "@holdfast/environment";
import type { BlockRun } from "./preparation.ts";
import {
  areaOf,
  bankOf,
  banksCount,
  extentArea,
  lastTerm,
  type QuorumRegion,
  SLOTS_FOR_ALL_BANKS,
  type TermExtent,
} from "./region.ts";
import { TERM_EXTENTS_MAX, type TermLimits, withExtents } from "./term-limits.ts";
import { sealPristine } from "./term-slot.ts";

/** The acceptable lengths of a new extent. */
export interface ExtentWish {
  readonly leastBlocks: number;
  readonly mostBlocks: number;
}

/** The writes and the commit of a move. */
export interface TermMove {
  /** Write these first, durably. */
  readonly runs: Iterable<BlockRun>;
  /** Then commit these: the extent's first bank is ready. */
  readonly terms: TermLimits;
}

/** Blocks of one slot: X, Y, and two halves in two copies. */
const SLOT_BLOCKS = 6;

/** 6 MiB: an extent never returns to free space, because a late candidate may write there at any time. */
const EXTENT_SLOTS_MAX = 256;

/** Blocks of one write: 256 KiB. */
const RUN_BLOCKS = 64;

/** Fewer slots would be held again at once. */
const EXTENT_SLOTS_MIN = 8;

/**
 * The extent to request, never larger than the first slots. Undefined if that would be too small, or the record has no room for another
 * extent.
 */
export function extentWish(region: QuorumRegion, terms: TermLimits): ExtentWish | undefined {
  const slots = Math.min(region.termsMax, EXTENT_SLOTS_MAX);
  if (slots < EXTENT_SLOTS_MIN || terms.extents.length >= TERM_EXTENTS_MAX) return undefined;
  return { leastBlocks: Math.min(slots, SLOTS_FOR_ALL_BANKS) * SLOT_BLOCKS, mostBlocks: slots * SLOT_BLOCKS };
}

/** The move into blocks that a commit has granted to this server. */
export function moveTo(
  region: QuorumRegion,
  terms: TermLimits,
  { start, lengthBlocks }: BlockExtent,
): TermMove {
  const seam = terms.ready;
  // No server has prepared a whole lap ahead. So a reader that looks for a moved term in the old area finds an earlier lap, never a pristine slot.
  const termBase = seam + BigInt(areaOf(withExtents(region, terms), seam).termsMax);
  const extent: TermExtent = { start, termsMax: Math.floor(lengthBlocks / SLOT_BLOCKS), seam, termBase };
  const area = extentArea(region, extent);
  const ready = lastTerm(bankOf(area, 0, 0));
  return {
    runs: pristineRuns(area, start),
    terms: {
      ...terms,
      seam,
      ready,
      preparer: 0n,
      prepared: ready,
      freeCount: 0,
      leftOutCount: 0,
      holders: Array.from({ length: banksCount(area) }, () => 0n),
      extents: [...terms.extents, extent],
    },
  };
}

function* pristineRuns(area: QuorumRegion, start: bigint): Generator<BlockRun> {
  const blocksCount = area.termsMax * SLOT_BLOCKS;
  for (let done = 0; done < blocksCount; done += RUN_BLOCKS) {
    const address = start + BigInt(done);
    const length = Math.min(RUN_BLOCKS, blocksCount - done);
    yield {
      address,
      blocks: Array.from({ length }, (_, index) => sealPristine(area, address + BigInt(index))),
    };
  }
}
