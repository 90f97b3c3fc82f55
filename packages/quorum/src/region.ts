/*
 * The positions of the quorum's blocks on the device.
 *
 * Each term has a slot: two splitter blocks X and Y, adjacent, and two halves of commit records in each of two copies that lie
 * far apart. All numbers are block numbers, 4 KiB each.
 *
 * The slots are reused lap after lap. They are divided into banks, so that one bank can be prepared for its next lap while terms are won in
 * another. A region describes the first lap since mkfs or a renewal. {@link useOf} describes the same blocks for a later term: the terms of
 * one bank in one lap form a region with its own generation.
 *
 * If no bank can be prepared, the terms move to an extent with its own banks (rule T7). The first slots are one area, and each such extent
 * is another.
 */
import { invariant } from "@holdfast/environment";

/** The part of the volume that elections and commits live on. */
export interface QuorumRegion {
  /** Identity of the volume. */
  readonly fsid: bigint;
  /** First block of the hints. */
  readonly hintsBlock: bigint;
  /** How many blocks hold hints. */
  readonly hintsCount: number;
  /** X of term t is at `slotsBlock + 2·(t−termBase−1)`, its Y one further. */
  readonly slotsBlock: bigint;
  /** Slots, chosen by mkfs; the first lap has the terms `termBase + 1` … `termBase + termsMax`. */
  readonly termsMax: number;
  /** The term before the first of this lap; 0 since mkfs. */
  readonly termBase: bigint;
  /** How often the slots have been reset. A block of an earlier generation is never valid in this one. */
  readonly generation: number;
  /** Copy 0 of the record of term t in half h is at `recordsBlock + 2·(t−termBase−1) + h`. */
  readonly recordsBlock: bigint;
  /** Copy 1, the same shape, far away. */
  readonly recordsCopyBlock: bigint;
  /** The extents that later terms are known to have moved to, oldest first. Records name them. */
  readonly extents?: readonly TermExtent[];
}

/** Slots in an extent of the volume: copy 0 of all records, then the splitters, then copy 1. */
export interface TermExtent {
  /** First block. */
  readonly start: bigint;
  /** Number of slots. */
  readonly termsMax: number;
  /** The last term of the area before this one. */
  readonly seam: bigint;
  /** The term before the first one here. The terms above `seam` up to this one do not exist. */
  readonly termBase: bigint;
}

/** The half that holds a record. Successive records of a term alternate between the two. */
export type RecordHalf = 0 | 1;

/** Which of the two copies of a half; copy 1 is written after copy 0 is durable. */
export type RecordCopy = 0 | 1;

/** The role of a block in the region. */
export type TermSlotPlace =
  | { readonly kind: "x" | "y"; readonly term: bigint }
  | { readonly kind: "record"; readonly term: bigint; readonly half: RecordHalf; readonly copy: RecordCopy };

/** Block of X of a term; Y is the next one. */
export function splitterBlock(region: QuorumRegion, term: bigint): bigint {
  return region.slotsBlock + 2n * (term - firstTerm(region));
}

/** Block of half 0 of a term's records in one copy; half 1 is the next one. */
export function recordBlock(region: QuorumRegion, term: bigint, copy: RecordCopy): bigint {
  return (copy === 0 ? region.recordsBlock : region.recordsCopyBlock) + 2n * (term - firstTerm(region));
}

/** The half of a record: 1, 3, 5 … are in half 0, and 2, 4, 6 … in half 1. */
export function halfOf(seq: bigint): RecordHalf {
  return seq % 2n === 1n ? 0 : 1;
}

/** The first term of this generation of the slots; mkfs or the renewal has taken and resigned it. */
export function firstTerm(region: Pick<QuorumRegion, "termBase">): bigint {
  return region.termBase + 1n;
}

/** The last term there is before the slots are renewed. */
export function lastTerm(region: Pick<QuorumRegion, "termBase" | "termsMax">): bigint {
  return region.termBase + BigInt(region.termsMax);
}

/**
 * The number of banks. One is in use and one comes next. The other two allow for servers that failed while preparing slots and whose end is
 * not confirmed.
 */
export const BANKS_MAX = 4;

/** A region with at least this many slots has {@link BANKS_MAX} banks, a smaller one has two. Each bank should last for several elections. */
export const SLOTS_FOR_ALL_BANKS = 16;

/** How many banks the slots of a region are divided into. */
export function banksCount({ termsMax }: Pick<QuorumRegion, "termsMax">): number {
  return termsMax < SLOTS_FOR_ALL_BANKS ? 2 : BANKS_MAX;
}

/** The first slot of a bank. For the index after the last bank, the total number of slots. */
function bankStart(region: Pick<QuorumRegion, "termsMax">, bank: number): number {
  return Math.ceil((bank * region.termsMax) / banksCount(region));
}

/** The first lap of the area that contains `term`, as a region. */
export function areaOf(region: QuorumRegion, term: bigint): QuorumRegion {
  const extent = region.extents?.findLast(({ termBase }) => term > termBase);
  return extent === undefined ? region : extentArea(region, extent);
}

/** The first lap of an extent, as a region of its own. */
export function extentArea(region: QuorumRegion, { start, termsMax, termBase }: TermExtent): QuorumRegion {
  const blocks = 2n * BigInt(termsMax);
  const { fsid, hintsBlock, hintsCount } = region;
  return {
    fsid,
    hintsBlock,
    hintsCount,
    slotsBlock: start + blocks,
    recordsBlock: start,
    recordsCopyBlock: start + 2n * blocks,
    termsMax,
    termBase,
    generation: 0,
    extents: [],
  };
}

/** `term` if it exists, else the last term before the move that skipped it. */
export function termAtOrBelow(region: QuorumRegion, term: bigint): bigint {
  return region.extents?.find(({ seam, termBase }) => term > seam && term <= termBase)?.seam ?? term;
}

/** Which bank of its area the slot of a term is in. */
export function bankNumber(region: QuorumRegion, term: bigint): number {
  const area = areaOf(region, term);
  const slot = Number((term - firstTerm(area)) % BigInt(area.termsMax));
  return Math.floor((slot * banksCount(area)) / area.termsMax);
}

/** The terms that share a bank and a lap with `term`, as a region. */
export function useOf(region: QuorumRegion, term: bigint): QuorumRegion {
  const area = areaOf(region, term);
  const index = term - firstTerm(area);
  if (index < 0n) invariant(false, `term ${term} is one of this region`);
  return bankOf(area, Number(index / BigInt(area.termsMax)), bankNumber(area, term));
}

/** The generation that a term's slot has in its lap, also of a lap before the region's own. */
export function generationOf(region: QuorumRegion, term: bigint): number {
  const area = areaOf(region, term);
  const terms = BigInt(area.termsMax);
  const index = term - firstTerm(area);
  const laps = index >= 0n ? index / terms : (index - terms + 1n) / terms;
  return area.generation + Number(laps);
}

/** One bank in one lap, counted from the region's own. */
export function bankOf(region: QuorumRegion, lap: number, bank: number): QuorumRegion {
  const skipped = bankStart(region, bank);
  const blocks = 2n * BigInt(skipped);
  const use: { -readonly [K in keyof QuorumRegion]: QuorumRegion[K] } = {
    fsid: region.fsid,
    hintsBlock: region.hintsBlock,
    hintsCount: region.hintsCount,
    slotsBlock: region.slotsBlock + blocks,
    recordsBlock: region.recordsBlock + blocks,
    recordsCopyBlock: region.recordsCopyBlock + blocks,
    termsMax: bankStart(region, bank + 1) - skipped,
    termBase: region.termBase + BigInt(lap) * BigInt(region.termsMax) + BigInt(skipped),
    generation: region.generation + lap,
  };
  if (region.extents !== undefined) use.extents = region.extents;
  return use;
}

/** The role of a block, which must be one of the region's slots or records. */
export function placeOf(region: QuorumRegion, address: bigint): TermSlotPlace {
  const blocksCount = 2n * BigInt(region.termsMax);
  const first = firstTerm(region);
  const slot = address - region.slotsBlock;
  if (slot >= 0n && slot < blocksCount) return { kind: isOdd(slot) ? "y" : "x", term: first + slot / 2n };
  for (const copy of [0, 1] as const) {
    const index = address - recordBlock(region, first, copy);
    if (index >= 0n && index < blocksCount)
      return { kind: "record", term: first + index / 2n, half: isOdd(index) ? 1 : 0, copy };
  }
  invariant(false, `block ${address} belongs to the term slots`);
}

function isOdd(value: bigint): boolean {
  return (value & 1n) === 1n;
}
