/* Sizes the output extents of a job. An item is never split, so the longest input item determines the size. */
import { leastSegmentBlocks, SEGMENT_BLOCKS, type SegmentRef, VALUE_BYTES_MAX } from "@holdfast/segment";
import { CHUNK_BLOCKS } from "@holdfast/segment/stable";

/** The blocks that may stay unused at the end of an extent: room for a value of 64 KiB, plus the segment's tail and footer. */
export const RUN_END_BLOCKS = 24;

/** A full segment holds at least this many of its longest items, so that the unused space at its end stays a minor share. */
const LARGE_ITEMS_MIN = 3;

/** {@link RUN_END_BLOCKS}, or more if these segments have longer values. */
export function runEndBlocksOf(inputs: readonly SegmentRef[]): number {
  return inputs.reduce((most, { largeItemBlocks = 0 }) => Math.max(most, largeItemBlocks), RUN_END_BLOCKS);
}

/** Blocks of the longest item if its value exceeds 1 MiB; otherwise 0. Estimates by average item size fail for such a segment. */
export function longItemBlocksOf({ largeItemBlocks = 0 }: SegmentRef): number {
  return largeItemBlocks > leastSegmentBlocks(VALUE_BYTES_MAX) + 1 ? largeItemBlocks : 0;
}

/** The size in blocks of a full output segment for these inputs: `usualBlocks`, or more if they have long values. */
export function segmentBlocksOf(inputs: readonly SegmentRef[], usualBlocks: number = SEGMENT_BLOCKS): number {
  const itemBlocks = runEndBlocksOf(inputs);
  if (itemBlocks === RUN_END_BLOCKS) return usualBlocks;
  return Math.max(usualBlocks, Math.ceil((LARGE_ITEMS_MIN * itemBlocks) / CHUNK_BLOCKS) * CHUNK_BLOCKS);
}
