/*
 * Where a data block ends.
 *
 * A point read fetches and verifies one data block, so blocks are as short as they can be without wasting space: a block ends at the first
 * boundary of 4 KiB that leaves little of it empty. No sequence of items grows by more than a third, which grants for merges rely on.
 */
import { BLOCK_BYTES } from "@holdfast/environment";
import { DATA_BLOCK_BYTES, ROW_BYTES, blocksFor } from "./format.ts";

/** From this length on an item has a block of its own, so that its neighbours are read without it. It also keeps offsets within 16 bits. */
const ALONE_BYTES = 32_768;

/** One part in so many of a block may be wasted: items of up to 200 bytes always get blocks of 4 KiB. */
const SHORT_BLOCK_SHARE = 20;

/** The same from {@link DATA_BLOCK_BYTES} on. */
const LONG_BLOCK_SHARE = 8;

/** What a tail has beyond this counts as waste, since the index may have to repeat it. */
const FREE_TAIL_BYTES = 96;

/** True if a block that has `usedBytes` ends before an item with such a tail and value. */
export function endsBefore(usedBytes: number, tailBytes: number, valueBytes: number): boolean {
  const itemBytes = ROW_BYTES + tailBytes + valueBytes;
  if (usedBytes >= ALONE_BYTES || itemBytes >= ALONE_BYTES) return true;
  const blockBytes = blocksFor(usedBytes) * BLOCK_BYTES;
  if (usedBytes + itemBytes <= blockBytes) return false;
  const wastedBytes = blockBytes - usedBytes + Math.max(0, tailBytes - FREE_TAIL_BYTES);
  return wastedBytes * (blockBytes < DATA_BLOCK_BYTES ? SHORT_BLOCK_SHARE : LONG_BLOCK_SHARE) <= blockBytes;
}

/** Rows that a data block has at most. */
export const BLOCK_ROWS_MAX: number = Math.ceil(ALONE_BYTES / ROW_BYTES) + 1;
