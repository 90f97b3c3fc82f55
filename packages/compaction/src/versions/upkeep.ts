/*
 * Plans the maintenance that snapshots need: passing the group of a destroyed snapshot to an older one (V6), merging a group's segments
 * (V7), and dropping deletions (V10).
 *
 * All work is derived from the manifest and the bases. Nothing else is stored, so a new server continues where the last one ended. The
 * state of this class is only a cache.
 */
import type { SegmentRef } from "@holdfast/segment";
import { CHUNK_BLOCKS } from "@holdfast/segment/stable";
import { FIRST_KEY, rangesOverlap } from "@holdfast/wire-format/stable";
import { type ManifestChange, type ManifestView, blocksOf, compareFirst, rangeOf } from "../manifest-view.ts";
import { runEndBlocksOf, segmentBlocksOf } from "../output-room.ts";
import { type BusySegments, type CompactionJobSpan, type CompactionPlan, extentsFor } from "../plan.ts";
import { ASIDE_LEVEL, datasetsIn, inGroup, leastCutOf, sharesChunk } from "./aside.ts";
import { type DatasetBases, type VolumeBases, basesBetween, countBases, newestWithin } from "./bases.ts";
import { type Group, segmentsIn } from "./groups.ts";

/** The maximum number of a group's segments that may cover one key (V7). */
export const GROUP_OVERLAP_MAX = 8;

/** The maximum number of segments in one step. Each may change a leaf of the manifest and leaves of the free-space tree. */
const STEP_SEGMENTS = 16;

/** The maximum amount, in full segments, that one job passes to an older snapshot. */
const STEP_FULL_SEGMENTS = 4;

/** A segment has few deletions if they are less than one in this many of its rows. */
const DELETIONS_SHARE = 8;

/** The state that upkeep is planned for. */
export interface UpkeepState {
  readonly view: ManifestView;
  /** The bases of the datasets. They must be read after the view. */
  readonly bases: VolumeBases;
  readonly busy: BusySegments;
  readonly spans: readonly CompactionJobSpan[];
  readonly segmentBlocks: number;
}

/** Plans the upkeep of the segments that hold versions for snapshots. */
export class Upkeep {
  /** Caches the datasets whose groups needed no work, with their bases at that time. */
  readonly #tidyDatasets: WeakMap<object, DatasetBases> = new WeakMap();
  readonly #tidyGroups: WeakSet<Group> = new WeakSet();

  /**
   * V6 without reading data: reassigns the segments that the next older snapshot sees completely or not at all. A
   * segment that is removed and not added again is freed.
   */
  unreadStep(state: UpkeepState): ManifestChange | undefined {
    const removed: SegmentRef[] = [];
    const added: SegmentRef[] = [];
    for (const { group, heir } of this.#untidy(state)) {
      if (heir === group.cut) continue;
      for (const ref of segmentsIn(group)) {
        if (state.busy.has(ref.id) || isSeenInPart(ref, heir)) continue;
        removed.push(ref);
        if (leastCutOf(ref) < heir) added.push(inGroup(ref, heir));
        if (removed.length === STEP_SEGMENTS) return { removed, added };
      }
    }
    return removed.length === 0 ? undefined : { removed, added };
  }

  /** Jobs that are due, to be tried in this order: those that free space first, and a smaller one after a larger one. */
  *plans(state: UpkeepState): Generator<CompactionPlan, void, void> {
    const { view, bases, busy, spans, segmentBlocks } = state;
    const untidy = this.#untidy(state);
    for (const { group, heir } of untidy) {
      if (heir === group.cut) continue;
      const refs = segmentsIn(group).filter((ref) => !busy.has(ref.id) && isSeenInPart(ref, heir));
      const step = refs.sort(compareFirst).slice(0, STEP_SEGMENTS);
      while (blocksOf(step) > STEP_FULL_SEGMENTS * segmentBlocks) step.pop();
      if (step.length > 1) yield planOf(step, segmentBlocks);
      for (const longest of refs.sort(compareLength).slice(-1)) yield planOf([longest], segmentBlocks);
    }
    for (let level = 0; level <= view.deepestLevel; level += 1)
      for (const ref of view.level(level).withKeptDeletions()) {
        if (busy.has(ref.id) || !hasSpentDeletions(ref, bases)) continue;
        if (!spans.some((span) => span.level === level && rangesOverlap(span.range, rangeOf(ref))))
          yield planOf([ref], segmentBlocks);
      }
    for (const { group, heir } of untidy) {
      const refs = heir === group.cut ? crowdIn(group) : undefined;
      if (refs?.every(({ id }) => !busy.has(id)) === true) yield planOf(refs, segmentBlocks);
    }
  }

  /** The groups that need work. `heir` is the cut of the newest snapshot at or before the group, or 0 if there is none. */
  #untidy({ view, bases }: UpkeepState): { readonly group: Group; readonly heir: number }[] {
    const found = [];
    for (const [dataset, groups] of view.groups.byDataset) {
      const own = bases.get(dataset);
      if (own !== undefined && this.#tidyDatasets.get(groups) === own) continue;
      const countBefore = found.length;
      for (const group of groups.values()) {
        const heir = newestWithin(own?.snapshots ?? [], { since: 0, cut: group.cut }) ?? 0;
        if (heir === group.cut && (this.#tidyGroups.has(group) || crowdIn(group) === undefined))
          this.#tidyGroups.add(group);
        else found.push({ group, heir });
      }
      if (own !== undefined && found.length === countBefore) this.#tidyDatasets.set(groups, own);
    }
    return found;
  }
}

function isSeenInPart(ref: SegmentRef, snapshot: number): boolean {
  return leastCutOf(ref) < snapshot && snapshot <= (ref.cuts?.max ?? 0);
}

/**
 * Selects segments of a group to merge, if too many are small or overlap. The shortest go first, so that a row is
 * rewritten only a few times.
 */
function crowdIn(group: Group): readonly SegmentRef[] | undefined {
  const refs = segmentsIn(group);
  const small = refs.filter(sharesChunk);
  if (small.length >= STEP_SEGMENTS) return small.sort(compareFirst).slice(0, STEP_SEGMENTS);
  if (group.layers.length <= GROUP_OVERLAP_MAX) return undefined;
  for (const { first } of refs) {
    const covering = group.layers.flatMap((layer) => layer.covering(first) ?? []);
    if (covering.length <= GROUP_OVERLAP_MAX) continue;
    const shortest = covering.sort(compareLength).slice(0, STEP_SEGMENTS);
    const end = shortest.findIndex(
      ({ extent }, index) =>
        index >= GROUP_OVERLAP_MAX / 2 && extent.lengthBlocks > blocksOf(shortest.slice(0, index)),
    );
    return end < 0 ? shortest : shortest.slice(0, end);
  }
  return undefined;
}

/**
 * True if a segment should be rewritten to drop deletions (V10). No base is ever added at a past cut, so a smaller count means
 * that one was destroyed.
 *
 * A long segment with few deletions waits until half of its bases are gone. Otherwise each pruned snapshot could rewrite the
 * whole dataset.
 */
function hasSpentDeletions(ref: SegmentRef, volume: VolumeBases): boolean {
  const { keptDeletions, tombstoneCount, itemCount, extent } = ref;
  if (keptDeletions === undefined) return false;
  const leftCount = countBases(basesBetween(volume, datasetsIn(rangeOf(ref))), keptDeletions);
  const isCheap = extent.lengthBlocks <= CHUNK_BLOCKS || tombstoneCount * DELETIONS_SHARE >= itemCount;
  return isCheap ? leftCount < keptDeletions.baseCount : 2 * leftCount <= keptDeletions.baseCount;
}

function compareLength(a: SegmentRef, b: SegmentRef): number {
  return a.extent.lengthBlocks - b.extent.lengthBlocks;
}

function planOf(upper: readonly SegmentRef[], segmentBlocks: number): CompactionPlan {
  const upperLevel = upper[0]?.level ?? ASIDE_LEVEL;
  return {
    upperLevel,
    upper,
    lower: [],
    newer: [],
    isMove: false,
    isRewrite: true,
    isUpkeep: true,
    // Dropping is safe: a segment with kept deletions had no older data below it when it was written, and none can
    // appear later.
    dropTombstones: upperLevel !== ASIDE_LEVEL,
    splitAfter: undefined,
    outputBlocks: extentsFor(
      blocksOf(upper),
      false,
      segmentBlocksOf(upper, segmentBlocks),
      runEndBlocksOf(upper),
    ),
    nextCursor: FIRST_KEY,
  };
}
