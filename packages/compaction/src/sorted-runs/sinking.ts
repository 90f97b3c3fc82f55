/*
 * Finds the segments of a run that can move down from level 0 without a merge (I3).
 *
 * A segment passes every level that has nothing in its range, and where no running job may put anything. So the first transfer to a
 * replica costs no merge. Segments that overlap others on level 1 are left to the planner.
 */
import type { SegmentRef } from "@holdfast/segment";
import { rangesOverlap } from "@holdfast/wire-format/stable";
import { LEVELS_MAX, type ManifestView, rangeOf } from "../manifest-view.ts";
import { type BusySegments, type CompactionJobSpan, RUN_LOOK_MAX, levelLimit } from "../plan.ts";

/** A segment of level 0, and the level to which it moves. */
export interface Sinking {
  readonly ref: SegmentRef;
  readonly level: number;
}

/** The inputs and output ranges of running jobs. */
export interface CompactionJobsUnderWay {
  readonly busy: BusySegments;
  readonly spans: readonly CompactionJobSpan[];
}

/** Segments of one run that can move now, at most {@link RUN_LOOK_MAX}. Any part of the list may be carried out. */
export function planSinking(view: ManifestView, { busy, spans }: CompactionJobsUnderWay): readonly Sinking[] {
  for (const { from, to } of view.levelZero.runs.toReversed()) {
    const bottom = bottomFor(view, to - from);
    const moves = view
      .level(0)
      .slice(from, Math.min(to, from + RUN_LOOK_MAX))
      .filter((ref) => !busy.has(ref.id) && view.levelZero.within(rangeOf(ref)).at(-1)?.order === ref.order)
      .map((ref) => ({ ref, level: deepestFree(ref, { view, spans, bottom }) }))
      .filter(({ level }) => level > 0);
    if (moves.length > 0) return moves;
  }
  return [];
}

/** The deepest level in use, or a deeper one if that has no room for `count` more segments. */
function bottomFor(view: ManifestView, count: number): number {
  let level = Math.max(1, view.deepestLevel);
  while (level < LEVELS_MAX - 1 && view.level(level).length + count > levelLimit(level)) level += 1;
  return level;
}

interface Way {
  readonly view: ManifestView;
  readonly spans: readonly CompactionJobSpan[];
  readonly bottom: number;
}

function deepestFree(ref: SegmentRef, { view, spans, bottom }: Way): number {
  const range = rangeOf(ref);
  for (let level = 1; level <= bottom; level += 1) {
    const isInUse = spans.some((span) => span.level === level && rangesOverlap(span.range, range));
    if (isInUse || view.countOverlapping(level, range) > 0) return level - 1;
  }
  // Deletions with nothing below them need a merge, which drops them.
  return ref.tombstoneCount > 0 ? 0 : bottom;
}
