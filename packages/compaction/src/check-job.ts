/* Validates a compaction job. The job comes from another process, so the worker checks everything that it can. */
import { SEGMENT_BLOCKS_MIN, type SegmentRef } from "@holdfast/segment";
import { compareBytes, isKey, rangesOverlap } from "@holdfast/wire-format/stable";
import type { CompactionJob } from "./compaction-job.ts";
import { CompactionJobError } from "./errors.ts";
import { LEVELS_MAX, compareAge, hullOf, rangeOf } from "./manifest-view.ts";
import { ASIDE_LEVEL, datasetOf, groupCutOf } from "./versions/aside.ts";

/**
 * Checks a job.
 *
 * @throws {@link CompactionJobError} `ERR_HOLDFAST_COMPACTION_JOB` naming the first rule that it breaks.
 */
export function checkJob(job: CompactionJob): void {
  const fault = faultOf(job);
  if (fault !== undefined) throw new CompactionJobError(job.id, fault);
}

function faultOf(job: CompactionJob): string | undefined {
  const { upperLevel, upper, lower, newer, outputs } = job;
  const isOfGroup = upperLevel === ASIDE_LEVEL;
  if (!isOfGroup && upperLevel > LEVELS_MAX - (job.isRewrite ? 1 : 2))
    return `level ${upperLevel} has none below it`;
  if (upper.length === 0) return "it has no upper segment";
  if (upper.some(({ level }) => level !== upperLevel)) return "an upper segment is of another level";
  if (lower.some(({ level }) => level !== upperLevel + 1)) return "a lower segment is of another level";
  if ([...upper, ...lower].some(({ first, last }) => compareBytes(first, last) > 0))
    return "a segment ends before it starts";
  const ids = [...upper, ...lower, ...newer, ...outputs].map(({ id }) => id);
  if (new Set(ids).size !== ids.length) return "a segment is named twice";
  if (!isRising(lower)) return "lower segments overlap or are out of order";
  if (upperLevel > 0 && !isOfGroup && !isRising(upper)) return "upper segments overlap or are out of order";
  if (upperLevel === 0 && !isNewestFirst(upper)) return "upper segments are not in the order of their age";
  const hull = hullOf(upper);
  if (lower.some((ref) => !rangesOverlap(rangeOf(ref), hull)))
    return "a lower segment lies beside the upper ones";
  if (outputs.some(({ extent, isShared }) => isShared !== true && extent.lengthBlocks < SEGMENT_BLOCKS_MIN))
    return `an output extent has less than ${SEGMENT_BLOCKS_MIN} blocks`;
  if (hasOverlap([...upper, ...lower, ...newer], outputs))
    return "an output extent overlaps an input or another output";
  if (
    !job.isMove &&
    job.past === undefined &&
    [...upper, ...lower, ...newer].some(({ cuts }) => cuts !== undefined)
  )
    return "a merge would lose the cuts of a segment";
  if (job.past?.bases.some(({ snapshots, all }) => !areRising(snapshots) || !areRising(all)) === true)
    return "the cuts of its bases do not rise";
  if (isOfGroup && !isOfOneGroup(job)) return "old versions are rewritten one group at a time";
  if (job.lostCount !== undefined && !(job.isRewrite && job.isUpkeep === true && upper.length === 1))
    return "a repair rewrites one segment";
  if (job.isRewrite) return faultOfRewrite(job);
  if (newer.length > 0) return "only a rewrite has newer segments beside it";
  if (job.isMove) return faultOfMove(job);
  return faultOfSplit(job);
}

function faultOfMove({ upper, lower, splitAfter, dropTombstones }: CompactionJob): string | undefined {
  if (upper.length !== 1 || lower.length !== 0 || splitAfter !== undefined)
    return "a move has exactly one segment";
  if (dropTombstones && upper[0]?.tombstoneCount !== 0) return "a move cannot drop tombstones";
  return undefined;
}

function faultOfRewrite({
  upperLevel,
  upper,
  lower,
  newer,
  isMove,
  splitAfter,
}: CompactionJob): string | undefined {
  if (isMove || lower.length > 0 || splitAfter !== undefined) return "a rewrite stays on its level";
  const [newest] = upper;
  const isNewer = (ref: SegmentRef): boolean =>
    ref.level < upperLevel || (upperLevel === 0 && ref.level === 0 && ref.order > (newest?.order ?? 0n));
  return newer.every(isNewer) ? undefined : "a segment that is to hide others is not newer";
}

function faultOfSplit({ lower, splitAfter }: CompactionJob): string | undefined {
  if (splitAfter === undefined) return undefined;
  if (!isKey(splitAfter)) return "its split is not a key";
  if (lower.some(({ last }) => compareBytes(last, splitAfter) > 0))
    return "a lower segment lies behind the split";
  return undefined;
}

function hasOverlap(inputs: readonly SegmentRef[], outputs: CompactionJob["outputs"]): boolean {
  const runs = [...outputs, ...inputs].map(({ extent: { start, lengthBlocks } }) => ({
    start,
    end: start + BigInt(lengthBlocks),
  }));
  return runs
    .slice(0, outputs.length)
    .some((own, index) =>
      runs.some(({ start, end }, at) => at > index && start < own.end && own.start < end),
    );
}

function isOfOneGroup({ upper, isRewrite, isUpkeep, past }: CompactionJob): boolean {
  const groups = new Set(upper.map((ref) => `${datasetOf(ref.first)} ${groupCutOf(ref)}`));
  return groups.size === 1 && isRewrite && isUpkeep === true && past !== undefined;
}

function areRising(cuts: readonly number[]): boolean {
  return cuts.every((cut, index) => cut > (cuts[index - 1] ?? -1));
}

function isRising(refs: readonly SegmentRef[]): boolean {
  return refs.every((ref, index) => {
    const previous = refs[index - 1];
    return previous === undefined || compareBytes(previous.last, ref.first) < 0;
  });
}

function isNewestFirst(refs: readonly SegmentRef[]): boolean {
  return refs.every((ref, index) => {
    const previous = refs[index - 1];
    return previous === undefined || compareAge(previous, ref) < 0;
  });
}
