/* How much new data still fits. That is less than the free space, which includes the reserves and pieces that are too short for a segment. */
import { BLOCK_BYTES } from "@holdfast/environment";
import type { StatusReply } from "./protocol.ts";

/** The blocks that are left for new data, with those that a growth would add. */
export function roomBlocksOf(status: StatusReply): number {
  const {
    freeBlocks,
    reservedBlocks,
    grantedBlocks,
    journalBlocks,
    replacedBlocks = 0,
    growthBytes = 0,
  } = status;
  if (status.isFull === true) return 0;
  const usableBlocks = Math.min(Number(freeBlocks - reservedBlocks), status.usableBlocks ?? Infinity);
  // Members hold blocks for writes and merges, but need some for what their journals hold already. A merge gives its blocks back in pieces
  // like those of the free space.
  const wholeShare = freeBlocks === 0n ? 1 : (usableBlocks + Number(reservedBlocks)) / Number(freeBlocks);
  const heldBlocks = Math.floor(wholeShare * Math.max(0, Number(grantedBlocks - journalBlocks)));
  return usableBlocks + heldBlocks + replacedBlocks + Math.floor(growthBytes / BLOCK_BYTES);
}

/** True if less than a tenth of the space for data is left, at the largest size that the volume can reach. */
export function isShortOfRoom(status: StatusReply): boolean {
  const { totalBlocks, reservedBlocks, journalBlocks, metadataBlocks, growthBytes = 0 } = status;
  const roomBlocks = roomBlocksOf(status);
  const dataBlocks = Number(totalBlocks - reservedBlocks - journalBlocks - metadataBlocks);
  // The room of a small volume may lie with its members, so it is short only once it is half full.
  const isHalfFull = roomBlocks <= Number(status.itemBlocks + status.objectBlocks + status.quarantinedBlocks);
  return isHalfFull && 10 * roomBlocks < dataBlocks + growthBytes / BLOCK_BYTES;
}
