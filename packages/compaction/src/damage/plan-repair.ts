/* Plans a repair. The rewritten segment keeps its level and its age, so the deletions hide exactly what the lost rows hid. */
import { BLOCK_BYTES } from "@holdfast/environment";
import { FIRST_KEY } from "@holdfast/wire-format/stable";
import { runEndBlocksOf, segmentBlocksOf } from "../output-room.ts";
import { type CompactionPlan, extentsFor } from "../plan.ts";
import type { Assessment } from "./assess.ts";

/** The size of a deletion without its key: the rest of its row, and its share of index and filter. */
const DELETION_BYTES = 24;

/** What the plan of a repair needs of an assessment, whose keys may fill much of a small heap. */
export interface RepairNeed extends Pick<Assessment, "salvage"> {
  readonly deletionBytes: number;
}

/** The need of a repair with this assessment. */
export function repairNeedOf({ salvage, keys }: Assessment): RepairNeed {
  return { salvage, deletionBytes: keys.reduce((sum, { key }) => sum + key.length + DELETION_BYTES, 0) };
}

/** Plans the rewrite of a damaged segment. */
export function planRepair(
  { salvage: { ref }, deletionBytes }: RepairNeed,
  segmentBlocks: number,
): CompactionPlan {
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
