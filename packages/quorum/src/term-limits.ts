/*
 * Term limits: the part of each record that tracks the preparation of slots for their next lap.
 *
 * A server prepares the next bank. It records that before the first block changes, records "ready" once all blocks are durable, and then
 * records "open". Candidates stop at the last open term. Checks read up to the last ready term, so no announcement can escape them
 * (docs/internals/protocols/election.md, rules T1 to T7).
 */
import { type StructCodec, struct, u64 } from "@holdfast/wire-format";
import { list, u32 } from "@holdfast/wire-format/stable";
import {
  BANKS_MAX,
  banksCount,
  firstTerm,
  lastTerm,
  type QuorumRegion,
  type TermExtent,
  useOf,
} from "./region.ts";

/** The most moves between two renewals. Every record lists them, and a process that opens the volume follows each. */
export const TERM_EXTENTS_MAX = 12;

/** The limits on the terms that candidates may bid for. */
export interface TermLimits {
  /** The last term that a candidate may bid for. */
  readonly open: bigint;
  /** The last term that a check reads: the end of the bank after `open` if that bank is ready, otherwise `open`. */
  readonly ready: bigint;
  /** The last term before the bank that contains `ready`. The terms of a held bank between the two are left out. */
  readonly seam: bigint;
  /** The term whose server is preparing the slots after `ready`; 0 if there is none. */
  readonly preparer: bigint;
  /** The last term whose slot is prepared in the next bank, or the one before its first. */
  readonly prepared: bigint;
  /** How many of those in the next bank can be won. */
  readonly freeCount: number;
  /** How many slots were left out in the bank that `ready` is in. */
  readonly leftOutCount: number;
  /** For each bank, the term whose server may still be preparing it for terms that have since been given up; 0 if there is none. */
  readonly holders: readonly bigint[];
  /** Generation of the slots since mkfs or the last renewal: a process that knows another generation treats this as another volume. */
  readonly generation: number;
  /**
   * Winners of terms before this one do not follow these rules. A slot that one of them may have won without a record is left out until the
   * terms are renewed.
   */
  readonly since: bigint;
  /** The extents that terms have moved to since mkfs or the last renewal; `ready` is in the last one. */
  readonly extents: readonly TermExtent[];
}

/** The fields of a commit record that concern terms. */
interface RecordTerms {
  readonly term: bigint;
  readonly terms?: TermLimits | undefined;
}

const EXTENT: StructCodec<TermExtent> = struct("TermExtent", {
  start: u64,
  termsMax: u32,
  seam: u64,
  termBase: u64,
});

/** Layout of the limits in a record. */
export const TermLimits: StructCodec<TermLimits> = struct("TermLimits", {
  open: u64,
  ready: u64,
  seam: u64,
  preparer: u64,
  prepared: u64,
  freeCount: u32,
  leftOutCount: u32,
  holders: list(u64, BANKS_MAX),
  generation: u32,
  since: u64,
  extents: list(EXTENT, TERM_EXTENTS_MAX),
});

/** The limits of the first lap, before any slot is prepared. */
export function firstLimits(region: QuorumRegion, since: bigint): TermLimits {
  const last = lastTerm(region);
  const { generation } = region;
  const holders = Array.from({ length: banksCount(region) }, () => 0n);
  return {
    open: last,
    ready: last,
    seam: last,
    preparer: 0n,
    prepared: last,
    freeCount: 0,
    leftOutCount: 0,
    holders,
    generation,
    since,
    extents: [],
  };
}

/** The region with the extents that these limits name. */
export function withExtents(region: QuorumRegion, terms: TermLimits | undefined): QuorumRegion {
  return terms === undefined || terms.extents.length === 0 ? region : { ...region, extents: terms.extents };
}

/** The term after `term`, across a seam if necessary. It exists if it is not above {@link TermLimits.ready}. */
export function termAfter(region: QuorumRegion, terms: TermLimits | undefined, term: bigint): bigint {
  if (terms === undefined || term !== terms.seam || terms.ready === terms.seam) return term + 1n;
  return firstTerm(useOf(withExtents(region, terms), terms.ready));
}

/** True if these limits pass over `term`, or end before it. */
export function isNeverOpened(region: QuorumRegion, terms: TermLimits, term: bigint): boolean {
  return term > terms.ready || (term > terms.seam && term < termAfter(region, terms, terms.seam));
}

/** How many terms after this one can be won under the current limits. */
export function termsLeft(region: QuorumRegion, terms: TermLimits | undefined, term: bigint): number {
  if (terms === undefined) return Number(lastTerm(region) - term);
  const { open, seam } = terms;
  if (term >= seam || open <= seam) return Number(open - term);
  return Number(seam - term + open - firstTerm(useOf(withExtents(region, terms), open)) + 1n);
}

/** The term limits of a record. A record without limits allows only the first lap. */
export function limitsBy(region: QuorumRegion, record: Pick<RecordTerms, "terms"> | undefined): TermLimits {
  return record?.terms ?? firstLimits(region, 0n);
}

/** True if no term after this one can be won under the current limits. */
export function isLastTerm(
  region: QuorumRegion,
  { term, terms }: { readonly term: bigint; readonly terms: TermLimits | undefined },
): boolean {
  return term === (terms?.open ?? lastTerm(region));
}

/** True if that record is of slots that were renewed since the region was read. */
export function isOfRenewedSlots(region: QuorumRegion, { term, terms }: RecordTerms): boolean {
  return term > lastTerm(region) && terms?.generation !== region.generation;
}
