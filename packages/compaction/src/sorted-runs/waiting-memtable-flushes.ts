/*
 * A flush that overlaps an older run cannot leave level 0 before that run, and a long run takes many jobs (I4). Small flushes are
 * merged on level 0 meanwhile, so that they do not fill it.
 */
import { CHUNK_BLOCKS } from "@holdfast/segment/stable";
import { FIRST_KEY } from "@holdfast/wire-format/stable";
import { type ManifestView, blocksOf } from "../manifest-view.ts";
import { type BusySegments, type CompactionPlan, DEFAULT_COMPACTION_LIMITS, extentsFor } from "../plan.ts";

/** The maximum number of segments that one rewrite merges. */
const JOINED_MAX = 16;

/** Plans rewrites that merge small flushed segments while they wait on level 0. */
export class WaitingMemtableFlushes {
  /** The newest input of the last plan. If it is still the newest, that plan has gained nothing. */
  #triedId: bigint | undefined;

  /** @param isBlocked - True while a damaged segment may keep any flush from going down. */
  plan(
    view: ManifestView,
    busy: BusySegments,
    segmentBlocks: number,
    isBlocked = false,
  ): CompactionPlan | undefined {
    const level = view.level(0);
    const waitingCount = Math.min(view.levelZero.runs[0]?.from ?? (isBlocked ? level.length : 0), JOINED_MAX);
    for (let count = waitingCount; count > DEFAULT_COMPACTION_LIMITS.level0Segments; count -= 1) {
      const upper = level.slice(0, count);
      const isSmall =
        blocksOf(upper) <= segmentBlocks &&
        (isBlocked || blocksOf(upper.slice(0, -1)) < ((count - 1) * CHUNK_BLOCKS) / 2);
      const isWholeAge = upper.at(-1)?.order !== level.get(count)?.order;
      if (!isSmall || !isWholeAge || upper.some(({ id }) => busy.has(id)) || upper[0]?.id === this.#triedId)
        continue;
      this.#triedId = upper[0]?.id;
      const outputBlocks = extentsFor(blocksOf(upper), false, segmentBlocks);
      return {
        upperLevel: 0,
        upper,
        lower: [],
        newer: [],
        isMove: false,
        isRewrite: true,
        dropTombstones: false,
        splitAfter: undefined,
        outputBlocks,
        nextCursor: FIRST_KEY,
      };
    }
    return undefined;
  }
}
