/*
 * How long the extents of a job must be. An item is never divided, so the longest item of the inputs decides.
 */
import { leastSegmentBlocks, SEGMENT_BLOCKS, type SegmentRef, VALUE_BYTES_MAX } from "@holdfast/segment";
import { CHUNK_BLOCKS } from "@holdfast/segment/stable";

/** Blocks at the end of an extent that may stay unused, since the next value can be 64 KiB long; with tail and footer. */
export const RUN_END_BLOCKS = 24;

/** A full segment has room for so many of its longest items, so that what stays unused at its end is the smaller part. */
const LARGE_ITEMS_MIN = 3;

/** {@link RUN_END_BLOCKS}, or more if these segments have longer values. */
export function runEndBlocksOf(inputs: readonly SegmentRef[]): number {
  return inputs.reduce((most, { largeItemBlocks = 0 }) => Math.max(most, largeItemBlocks), RUN_END_BLOCKS);
}

/** Blocks of the longest item if its value exceeds 1 MiB; otherwise 0. The average item says nothing about such a segment. */
export function longItemBlocksOf({ largeItemBlocks = 0 }: SegmentRef): number {
  return largeItemBlocks > leastSegmentBlocks(VALUE_BYTES_MAX) + 1 ? largeItemBlocks : 0;
}

/** Blocks of a full segment that is made of these: the usual number, or more if their values need it. */
export function segmentBlocksOf(inputs: readonly SegmentRef[], usualBlocks: number = SEGMENT_BLOCKS): number {
  const itemBlocks = runEndBlocksOf(inputs);
  if (itemBlocks === RUN_END_BLOCKS) return usualBlocks;
  return Math.max(usualBlocks, Math.ceil((LARGE_ITEMS_MIN * itemBlocks) / CHUNK_BLOCKS) * CHUNK_BLOCKS);
}
