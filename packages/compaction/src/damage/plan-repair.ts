/* Plans a repair. The rewritten segment keeps its level and its age, so the deletions hide exactly what the lost rows hid. */
import { BLOCK_BYTES } from "@holdfast/environment";
import { FIRST_KEY } from "@holdfast/wire-format/stable";
import { runEndBlocksOf, segmentBlocksOf } from "../output-room.ts";
import { type CompactionPlan, extentsFor } from "../plan.ts";
import type { Assessment } from "./assess.ts";

/** The size of a deletion without its key: the rest of its row, and its share of index and filter. */
const DELETION_BYTES = 24;

/** Plans the rewrite of a damaged segment. */
export function planRepair({ salvage: { ref }, keys }: Assessment, segmentBlocks: number): CompactionPlan {
  const deletionBytes = keys.reduce((sum, { key }) => sum + key.length + DELETION_BYTES, 0);
  const blocks = ref.extent.lengthBlocks + Math.ceil(deletionBytes / BLOCK_BYTES);
  return {
    upperLevel: ref.level,
    upper: [ref],
    lower: [],
    newer: [],
    isMove: false,
    isRewrite: true,
    isUpkeep: true,
    dropTombstones: false,
    splitAfter: undefined,
    outputBlocks: extentsFor(blocks, false, segmentBlocksOf([ref], segmentBlocks), runEndBlocksOf([ref])),
    nextCursor: FIRST_KEY,
  };
}
