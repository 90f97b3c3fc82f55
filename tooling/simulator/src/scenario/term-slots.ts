/*
 * What lands among the term slots, whatever lap they are in.
 */
import { BLOCK_BYTES } from "@holdfast/environment";
import {
  extentArea,
  firstTerm,
  placeOf,
  type QuorumRegion,
  readSlot,
  type TermSlotPlace,
  type TermSlotState,
  useOf,
} from "@holdfast/quorum/internal";
import { BlockType } from "@holdfast/wire-format";
import { sealedHeader } from "./write-kinds.ts";

/** What was written to a slot. */
export interface SlotWrite {
  /** Its place; the term is that of the first lap where the bytes tell no other. */
  readonly place: TermSlotPlace;
  /** True if slots become pristine for another lap. */
  readonly isPreparation: boolean;
  /** What it says; undefined for a piece of a block. */
  readonly slot: TermSlotState | undefined;
}

/** The area whose slots or records a block belongs to: the first one, or an extent that the terms have moved to. */
export function areaAt(region: QuorumRegion, block: bigint): QuorumRegion | undefined {
  if (isSlotBlock(region, block)) return region;
  return region.extents?.map((extent) => extentArea(region, extent)).find((area) => isSlotBlock(area, block));
}

function isSlotBlock(
  { slotsBlock, recordsBlock, recordsCopyBlock, termsMax }: QuorumRegion,
  block: bigint,
): boolean {
  const count = 2n * BigInt(termsMax);
  return [slotsBlock, recordsBlock, recordsCopyBlock].some(
    (first) => block >= first && block < first + count,
  );
}

/** What a write at `block`, one of the slots' of this area, is. */
export function slotWriteAt(region: QuorumRegion, block: bigint, bytes: Uint8Array): SlotWrite {
  const place = placeOf(region, block);
  if (bytes.length < BLOCK_BYTES) return { place, isPreparation: false, slot: undefined };
  const header = sealedHeader(bytes, Number(block) * BLOCK_BYTES);
  const isPreparation = header?.type === BlockType.pristine || bytes.length > BLOCK_BYTES;
  const laps = header === undefined ? -1n : header.term - place.term;
  const isOfSlot = laps >= 0n && laps % BigInt(region.termsMax) === 0n;
  const use = useOf(region, isOfSlot && header !== undefined ? header.term : place.term);
  return {
    place: placeOf(use, block),
    isPreparation,
    slot: readSlot(use, block, bytes.subarray(0, BLOCK_BYTES)),
  };
}

/** The terms around one, of those that there may be. */
export function termsAround(region: QuorumRegion, from: bigint, to: bigint): readonly bigint[] {
  const first = firstTerm(region);
  const terms: bigint[] = [];
  for (let term = from > first ? from : first; term <= to; term += 1n) terms.push(term);
  return terms;
}
