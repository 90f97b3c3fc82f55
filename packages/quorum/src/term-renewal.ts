/*
 * Renewal resets the term slots to their next generation. Every other process that ever bid for a term must be confirmed dead.
 *
 * The order of the steps makes a crash safe at any write. First, the volume's super block durably records the renewal. From then on the
 * volume opens only for a renewal, which starts again from the beginning. The steps are:
 *
 *   1. Reset hints and splitters to the next generation. A server that still runs sees a later term announced.
 *   2. Read the newest record: from the next generation if an interrupted renewal wrote it there, otherwise from this one.
 *   3. Write it to both copies of the next generation's first record, in a half that this generation's first record does not use.
 *   4. Make all other record blocks pristine.
 *
 * No record of the old generation is touched until step 3 is durable. After that, the new generation is valid. Two generations never share
 * a term, so old blocks cannot be mistaken for new ones. If the next generation has a record after its first, the renewal was already
 * complete. Nothing is written then, because running again would restore an older state.
 */
import { BLOCK_BYTES, invariant } from "@holdfast/environment";
import { firstRecords, formatHintsAndSlots, formatRecordsBehind, type FormattedBlock } from "./format.ts";
import { extentArea, lastTerm, type QuorumRegion, type TermExtent } from "./region.ts";
import { firstLimits } from "./term-limits.ts";

/** The region of the next generation: the same blocks, terms from where those of this one end. */
export function nextGeneration(region: QuorumRegion): QuorumRegion {
  return { ...region, termBase: lastTerm(region), generation: region.generation + 1 };
}

/** The steps of a renewal. Each is durable before the next begins. */
export type TermRenewalStep = "announce" | "record" | "record-copy" | "rest";

/**
 * The blocks of one step, to be written in any order.
 *
 * @param region - The generation that begins.
 * @param payload - What the newest record holds; the step `announce` does not need it.
 * @param isEndless - True: the first record says how far terms may go, and the slots are used lap after lap.
 */
export function* renewalBlocks(
  region: QuorumRegion,
  step: TermRenewalStep,
  payload: Uint8Array,
  isEndless = false,
): Generator<FormattedBlock> {
  const terms = isEndless ? firstLimits(region, 0n) : undefined;
  invariant(region.generation > 0, "a renewal makes a generation after the first");
  switch (step) {
    case "announce":
      yield* formatHintsAndSlots(region);
      return;
    case "record":
      yield firstRecords(region, payload, terms)[0];
      return;
    case "record-copy":
      yield firstRecords(region, payload, terms)[1];
      return;
    case "rest":
      yield* formatRecordsBehind(region, 0);
      yield* formatRecordsBehind(region, 1);
      return;
  }
}

/** Unreadable splitters for the extents that terms have moved to. Every later check there fails. */
export function* closedExtents(
  region: QuorumRegion,
  extents: readonly TermExtent[],
): Generator<FormattedBlock> {
  const block = new Uint8Array(BLOCK_BYTES);
  for (const extent of extents) {
    const { slotsBlock, termsMax } = extentArea(region, extent);
    for (let index = 0; index < 2 * termsMax; index += 1)
      yield { address: slotsBlock + BigInt(index), block };
  }
}
