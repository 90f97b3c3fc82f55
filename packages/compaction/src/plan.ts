/*
 * Chooses the segments to merge next.
 *
 * Leveled compaction (O'Neil and others, 1996, as LevelDB shaped it): level k may hold 10^k segments; one that exceeds its limit gives a
 * segment to the level below, merged with those that it overlaps there. The deepest such level goes first, so that levels below are
 * drained before more comes from above. Each level has a cursor that cycles through the keys, so that every segment is eventually
 * merged. Only a crowded level 0 goes before deeper ones: each read pays for it.
 *
 * These rules keep the newest version of every key on top (the hull is the key range that covers a job's inputs):
 *
 *   1. A level-0 segment goes down only together with every older level-0 segment that it overlaps.
 *   2. A job takes all segments of the target level in its range, and no busy segment of the two levels lies in the
 *      hull of its inputs; so the outputs of jobs that run together cannot overlap.
 *   3. Tombstones are dropped only where no level below the target has a segment in the hull.
 *
 * A segment that overlaps more segments below than one job may take goes down in part: its keys after `splitAfter` stay on their level,
 * tombstones included.
 *
 * A run on level 0 goes down as soon as the levels below are within their limits, and never in one job with other segments of level 0:
 * the part that a split leaves on level 0 could overlap the rest of the run.
 */
import { invariant } from "@holdfast/environment";
import { numberIn } from "@holdfast/environment/stable";
import { SEGMENT_BLOCKS, SEGMENT_BLOCKS_MIN, type SegmentRef } from "@holdfast/segment";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { FIRST_KEY, compareBytes, nextKey, previousKey, rangesOverlap } from "@holdfast/wire-format/stable";
import type { Level } from "./level.ts";
import { LEVELS_MAX, type ManifestView, blocksOf, hullOf, rangeOf } from "./manifest-view.ts";
import { RUN_END_BLOCKS, runEndBlocksOf, segmentBlocksOf } from "./output-room.ts";

/** The limits within which the planner works. */
export interface CompactionLimits {
  /** Level 0 is compacted while it has more segments than this. */
  readonly level0Segments: number;
  /** Level 0 may hold this many segments while merging them would copy much of level 1. Default 0. */
  readonly level0DeferredSegments?: number;
  /** The number of segments that level 1 may hold. */
  readonly level1Segments: number;
  /** The ratio between the capacity of a level and the capacity of the level above. */
  readonly fanOut: number;
  /** The maximum number of input segments of one job; at least 2, at most {@link JOB_INPUTS_MAX}. */
  readonly inputsMax: number;
  /** Blocks of a full segment that a merge writes; default {@link SEGMENT_BLOCKS}. */
  readonly segmentBlocks?: number;
}

/** The default limits, which every volume uses. */
export const DEFAULT_COMPACTION_LIMITS: CompactionLimits = {
  level0Segments: 4,
  level1Segments: 10,
  fanOut: 10,
  inputsMax: 40,
};

/** The maximum number of segments that a job lists on each of its two levels. */
export const JOB_INPUTS_MAX = 64;

const NEEDED_LIMITS = ["level0Segments", "level1Segments", "fanOut", "inputsMax"] as const;

const checkLimit = numberIn(0, Infinity);

/** A range of keys on one level where a running job may put segments. */
export interface CompactionJobSpan {
  readonly level: number;
  readonly range: KeyRange;
}

/** The key ranges in which a job may put segments. Level 0 is omitted, because its segments may overlap anyway. */
export function spansOf({
  upperLevel,
  upper,
  lower,
  isRewrite,
}: CompactionPlanInputs): readonly CompactionJobSpan[] {
  const range = hullOf([...upper, ...lower]);
  const levels = isRewrite ? [upperLevel] : [upperLevel, upperLevel + 1];
  return levels.filter((level) => level > 0).map((level) => ({ level, range }));
}

/** The fields of a plan that {@link spansOf} reads. */
export type CompactionPlanInputs = Pick<CompactionPlan, "upperLevel" | "upper" | "lower" | "isRewrite">;

/**
 * Level 0 is compacted before the deeper levels when it holds this many times its limit of segments, unless level 1 is
 * as overfull. Segments whose merge is deliberately deferred do not count.
 */
const CROWDED_FACTOR = 5;

/**
 * Merges of level 0 are never deferred while the deeper levels hold at most this many blocks (8 MiB): reads would lose
 * more than writes gain.
 */
const SMALL_STORE_BLOCKS = 2048;

/**
 * A plan considers only this many of the oldest level-0 segments. Selection takes more than linear time, and a job
 * takes fewer anyway.
 */
const LEVEL_0_LOOK_MAX = 48;

/** Planning a compaction considers only this many segments from the start of a run (a group of received segments). */
export const RUN_LOOK_MAX = 64;

/** The inputs of running jobs, by id. Given a map to the segments, planning need not search the levels for them. */
export type BusySegments = ReadonlySet<bigint> | ReadonlyMap<bigint, SegmentRef>;

/** For each level, the key at which the search for its next segment starts. A level without an entry starts at the beginning. */
export type LevelCursors = ReadonlyMap<number, Key>;

/** A merge to be done. */
export interface CompactionPlan {
  /** The source level. The output goes to the level below it. */
  readonly upperLevel: number;
  /** Segments of the upper level, newest first on level 0, else by key. At least one. */
  readonly upper: readonly SegmentRef[];
  /** Segments of the level below, by key. */
  readonly lower: readonly SegmentRef[];
  /**
   * For a rewrite of segments on their own level: the newer segments, which may hide some of the inputs' items. They
   * are read, but not replaced.
   */
  readonly newer: readonly SegmentRef[];
  /** True if the single upper segment moves down unchanged, without being read or written. */
  readonly isMove: boolean;
  /** True if the upper segments are rewritten on their own level (rewrite.ts). */
  readonly isRewrite: boolean;
  /**
   * True for a rewrite of segments on their own level that is applied even if its output takes no fewer chunks of space
   * than its input (versions/upkeep.ts).
   */
  readonly isUpkeep?: boolean | undefined;
  /** True if a tombstone that reaches the lower level hides nothing more, and is kept only for snapshots and bookmarks. */
  readonly dropTombstones: boolean;
  /** The greatest key that moves down; greater keys stay on the upper level. If undefined, all keys move down. */
  readonly splitAfter: Key | undefined;
  /** Lengths, in blocks, of the extents to grant for the output. Empty for a move. */
  readonly outputBlocks: readonly number[];
  /** The key at which the next search for a segment to compact starts on the source level. */
  readonly nextCursor: Key;
}

/**
 * Chooses the next merge; undefined when none is wanted or possible now.
 *
 * @param busyIds - Segments that are inputs of jobs still running.
 * @param spans - The ranges in which running rewrites may put segments, including the gaps between their inputs.
 */
export function planCompaction(
  view: ManifestView,
  busyIds: BusySegments,
  cursors: LevelCursors,
  limits: CompactionLimits = DEFAULT_COMPACTION_LIMITS,
  spans: readonly CompactionJobSpan[] = [],
): CompactionPlan | undefined {
  // Each required limit is validated first. A missing one would give NaN in the comparisons, and every level would look
  // too full.
  for (const name of NEEDED_LIMITS) checkLimit(name, limits[name]);
  const deepest = Math.min(view.deepestLevel, LEVELS_MAX - 2);
  const deepestFirst = Array.from({ length: deepest + 1 }, (_, index) => deepest - index);
  const countOn = (level: number): number =>
    (level === 0 ? view.levelZero.sources : view.level(level)).length;
  const isLevel0First =
    countOn(0) >= CROWDED_FACTOR * limits.level0Segments + (limits.level0DeferredSegments ?? 0) &&
    countOn(1) < CROWDED_FACTOR * limits.level1Segments;
  for (const level of isLevel0First ? [0, ...deepestFirst.slice(0, -1)] : deepestFirst) {
    const hasRun = level === 0 && view.levelZero.runs.length > 0;
    if (!hasRun && countOn(level) - busyCount(view, level, busyIds) <= levelLimit(level, limits)) continue;
    const plan = new LevelPlanner({ view, busyIds, spans }, limits, level).choose(
      cursors.get(level) ?? FIRST_KEY,
    );
    if (plan !== undefined) return plan;
  }
  // Next come segments with many deletions, which slow down scans until they reach the bottom and are dropped.
  for (const level of deepestFirst) {
    const planner = new LevelPlanner({ view, busyIds, spans }, limits, level);
    if (level === 0 && view.levelZero.runs.length > 0) break;
    for (const ref of view.level(level).workedOff()) {
      if (busyIds.has(ref.id)) continue;
      const plan = planner.chooseFor(ref, cursors.get(level) ?? FIRST_KEY);
      if (plan !== undefined) return plan;
    }
  }
  return undefined;
}

function busyCount(view: ManifestView, level: number, busy: BusySegments): number {
  if ("get" in busy) return [...busy.values()].filter((ref) => ref.level === level && view.has(ref)).length;
  return view
    .level(level)
    .slice(0)
    .filter(({ id }) => busy.has(id)).length;
}

/** The number of segments that a level may hold before it is compacted. */
export function levelLimit(level: number, limits: CompactionLimits = DEFAULT_COMPACTION_LIMITS): number {
  if (level === 0) return limits.level0Segments;
  return limits.level1Segments * limits.fanOut ** (level - 1);
}

/** The current manifest, with the inputs and key ranges of running jobs. */
interface Present {
  readonly view: ManifestView;
  readonly busyIds: BusySegments;
  readonly spans: readonly CompactionJobSpan[];
}

/** Plans a compaction from one level into the next. */
class LevelPlanner {
  readonly #view: ManifestView;
  readonly #busyIds: BusySegments;
  readonly #spans: readonly CompactionJobSpan[];
  readonly #limits: CompactionLimits;
  readonly #level: number;

  constructor({ view, busyIds, spans }: Present, limits: CompactionLimits, level: number) {
    this.#view = view;
    this.#busyIds = busyIds;
    this.#spans = spans;
    this.#limits = limits;
    this.#level = level;
  }

  choose(cursor: Key): CompactionPlan | undefined {
    const refs = this.#view.level(this.#level);
    if (this.#level === 0) return this.#chooseSingles(cursor) ?? this.#chooseOfRun(cursor);
    const start = refs.countWhile(({ first }) => compareBytes(first, cursor) < 0);
    for (let step = 0; step < refs.length; step += 1) {
      const index = (start + step) % refs.length;
      const upper = this.#gatherNeighbours(refs, index);
      const plan = this.#planUpper(upper, nextKey(upper.at(-1)?.last ?? cursor) ?? FIRST_KEY);
      if (plan !== undefined) return plan;
    }
    return undefined;
  }

  /** Plans the compaction of one segment, together with the segments that must move down with it. */
  chooseFor(ref: SegmentRef, cursor: Key): CompactionPlan | undefined {
    return this.#planUpper(this.#level === 0 ? this.#gatherLevel0(ref) : [ref], cursor);
  }

  #chooseSingles(cursor: Key): CompactionPlan | undefined {
    const { sources, runs } = this.#view.levelZero;
    const isOverLimit = sources.length > this.#limits.level0Segments;
    for (const seed of this.#oldestOfLevel0()) {
      // While level 0 is within its limit, a segment is compacted only if it is older than a run (a group of received
      // segments), because it may keep that run from moving down.
      if (!isOverLimit && runs.every(({ order }) => order < seed.order)) break;
      const plan = this.#planUpper(this.#gatherLevel0(seed), cursor);
      // A merge of level 0 may be deferred until more segments have been flushed. Then no other is planned: starting
      // from a newer segment would give only a part of the same merge.
      if (plan !== undefined) return runs.length === 0 && this.#isDeferred(plan) ? undefined : plan;
    }
    return undefined;
  }

  /**
   * True if a merge should wait for more flushes. Each flush of random keys overlaps all of level 1. The more flushes
   * one merge takes, the less often level 1 is copied.
   */
  #isDeferred({ upper, lower }: CompactionPlan): boolean {
    const { singles } = this.#view.levelZero;
    const idleCount = singles.filter(({ id }) => !this.#busyIds.has(id)).length;
    return (
      idleCount <= (this.#limits.level0DeferredSegments ?? 0) &&
      this.#view.blocks - blocksOf(singles) > SMALL_STORE_BLOCKS &&
      2 * blocksOf(lower) > blocksOf(upper)
    );
  }

  #chooseOfRun(cursor: Key): CompactionPlan | undefined {
    for (const { from, to } of this.#view.levelZero.runs.toReversed()) {
      const refs = this.#view.level(0).slice(from, Math.min(to, from + RUN_LOOK_MAX));
      for (let index = 0; index < refs.length; index += 1) {
        const plan = this.#planUpper(this.#gatherOfRun(refs.slice(index)), cursor);
        if (plan !== undefined) return plan;
      }
    }
    return undefined;
  }

  /**
   * Chooses the inputs of one merge from the segments of a run (a group of received segments): the longest prefix of
   * `refs` that fits one job and overlaps no older segment on level 0.
   */
  #gatherOfRun(refs: readonly SegmentRef[]): readonly SegmentRef[] {
    let upper: readonly SegmentRef[] = [];
    for (const ref of refs) {
      if (this.#sinksUnread(ref)) break;
      const more = [...upper, ref];
      const hull = hullOf(more);
      const isOldest = this.#view.levelZero.within(hull).at(-1)?.order === ref.order;
      const fits = 2 * (more.length + this.#lowerCount(more)) <= this.#limits.inputsMax;
      if (!isOldest || this.#isBusyIn(hull) || (upper.length > 0 && !fits)) break;
      upper = more;
    }
    return upper;
  }

  /**
   * True if a segment of a run (a group of received segments) can move down a level without being read: it overlaps
   * nothing there, and has no deletions that a merge could drop (sorted-runs/sinking.ts).
   */
  #sinksUnread(ref: SegmentRef): boolean {
    return this.#lowerCount([ref]) === 0 && (ref.tombstoneCount === 0 || this.#isBelowTarget(rangeOf(ref)));
  }

  /**
   * True if these level-0 segments cannot be compacted yet: their key range overlaps a running job, or an older run (a
   * group of received segments) that must move down first.
   */
  #mustWait(upper: readonly SegmentRef[]): boolean {
    const hull = hullOf(upper);
    const passesRun = this.#view.levelZero
      .within(hull)
      .some(({ single, order }) => single === undefined && upper.some((ref) => ref.order > order));
    return passesRun || this.#isBusyIn(hull);
  }

  /**
   * Selects the level-0 inputs: `seed`, all older segments that overlap it, and then newer ones that lower the merge's
   * cost per block.
   */
  #gatherLevel0(seed: SegmentRef): readonly SegmentRef[] {
    const uppersMax = Math.max(1, Math.floor(this.#limits.inputsMax / 2));
    const oldestFirst = this.#oldestOfLevel0();
    if (!oldestFirst.includes(seed)) return [];
    if (this.#isMovable(seed)) return [seed];
    let chosen = withOlder([seed], oldestFirst);
    if (chosen.length > uppersMax || this.#mustWait(chosen)) return [];
    for (const ref of oldestFirst) {
      if (chosen.includes(ref)) continue;
      if (ref.order > seed.order && this.#isMovable(ref)) break;
      const more = withOlder([...chosen, ref], oldestFirst);
      if (more.length > uppersMax || this.#mustWait(more)) continue;
      if (this.#isCheaper(more, chosen, this.#limits.inputsMax)) chosen = more;
    }
    return oldestFirst.filter((ref) => chosen.includes(ref)).reverse();
  }

  /**
   * Selects the segment at `index`, plus following ones that lower the cost per block and are either small or in excess
   * of the level's limit.
   */
  #gatherNeighbours(refs: Level, index: number): readonly SegmentRef[] {
    let upper: readonly SegmentRef[] = refs.slice(index, index + 1);
    const excessCount = refs.length - levelLimit(this.#level, this.#limits);
    const uppersMax = Math.max(1, Math.floor(this.#limits.inputsMax / 2));
    for (const next of refs.slice(index + 1, index + uppersMax)) {
      const more = [...upper, next];
      const isSmall = blocksOf(more) <= (this.#limits.segmentBlocks ?? SEGMENT_BLOCKS);
      // True if the level has more segments than its limit, so that the next one should join this merge. It joins only
      // if both it and the chosen segments overlap the level below; otherwise they can move down without a merge.
      const isDue = more.length <= excessCount && [upper, [next]].every((part) => this.#lowerCount(part) > 0);
      if (!(isSmall || isDue) || this.#isBusyIn(hullOf(more)) || !this.#isCheaper(more, upper, uppersMax))
        break;
      upper = more;
    }
    return upper;
  }

  /**
   * True if compacting the segments `more` is a better deal than compacting `fewer`: they overlap no more segments of
   * the next level, or fewer per block while the job stays within `inputsMax` inputs.
   */
  #isCheaper(more: readonly SegmentRef[], fewer: readonly SegmentRef[], inputsMax: number): boolean {
    const [moreCount, fewerCount] = [this.#lowerCount(more), this.#lowerCount(fewer)];
    if (moreCount <= fewerCount) return true;
    return more.length + moreCount <= inputsMax && moreCount * blocksOf(fewer) < fewerCount * blocksOf(more);
  }

  /** The plan for these upper segments, or undefined if it conflicts with a running job. */
  #planUpper(upper: readonly SegmentRef[], nextCursor: Key): CompactionPlan | undefined {
    if (upper.length === 0) return undefined;
    const allLower = this.#view.overlapping(this.#level + 1, hullOf(upper), this.#limits.inputsMax + 1);
    const lower = allLower.slice(0, Math.max(1, this.#limits.inputsMax - upper.length));
    const beyond = allLower[lower.length];
    const hull = hullOf([...upper, ...lower]);
    if (this.#isBusyIn(hull)) return undefined;
    const splitAfter = beyond === undefined ? undefined : previousKey(beyond.first);
    const dropTombstones = !this.#isBelowTarget(hull);
    const [only] = upper;
    const isMove =
      upper.length === 1 && lower.length === 0 && (!dropTombstones || only?.tombstoneCount === 0);
    const inputs = [...upper, ...lower];
    invariant(!inputs.some(({ id }) => this.#busyIds.has(id)), "no segment is an input of two jobs");
    const segmentBlocks = segmentBlocksOf(inputs, this.#limits.segmentBlocks);
    const outputBlocks = isMove
      ? []
      : extentsFor(blocksOf(inputs), splitAfter !== undefined, segmentBlocks, runEndBlocksOf(inputs));
    return {
      upperLevel: this.#level,
      upper,
      lower,
      newer: [],
      isMove,
      isRewrite: false,
      dropTombstones,
      splitAfter,
      outputBlocks,
      nextCursor,
    };
  }

  #oldestOfLevel0(): readonly SegmentRef[] {
    return this.#view.levelZero.singles.slice(-LEVEL_0_LOOK_MAX).reverse();
  }

  /** True for a level-0 segment that a merge would only copy: it is at least half full and overlaps nothing, as in a sorted import. */
  #isMovable(ref: SegmentRef): boolean {
    return (
      2 * ref.extent.lengthBlocks >= (this.#limits.segmentBlocks ?? SEGMENT_BLOCKS) &&
      this.#lowerCount([ref]) === 0 &&
      this.#view.countOverlapping(0, rangeOf(ref)) === 1
    );
  }

  #lowerCount(upper: readonly SegmentRef[]): number {
    return this.#view.countOverlapping(this.#level + 1, hullOf(upper));
  }

  #isBusyIn(hull: KeyRange): boolean {
    return [this.#level, this.#level + 1].some(
      (level) =>
        this.#spans.some((span) => span.level === level && rangesOverlap(span.range, hull)) ||
        this.#hasBusy(level, hull),
    );
  }

  #hasBusy(level: number, hull: KeyRange): boolean {
    const busy = this.#busyIds;
    if (!("get" in busy) || this.#view.countOverlapping(level, hull) <= RUN_LOOK_MAX)
      return this.#view.overlapping(level, hull).some(({ id }) => busy.has(id));
    // The key range overlaps many segments here, so it is cheaper to test each input of the running jobs against the
    // range.
    return [...busy.values()].some((ref) => ref.level === level && rangesOverlap(rangeOf(ref), hull));
  }

  #isBelowTarget(hull: KeyRange): boolean {
    return this.#view.levelLengths.some(
      (_, level) => level > this.#level + 1 && this.#view.countOverlapping(level, hull) > 0,
    );
  }
}

/** These level-0 segments plus, transitively, every older segment that one of them overlaps. */
function withOlder(chosen: readonly SegmentRef[], oldestFirst: readonly SegmentRef[]): SegmentRef[] {
  const closed = new Set(chosen);
  // One pass from newest to oldest suffices, because a segment only pulls in older ones.
  for (let index = oldestFirst.length - 1; index >= 0; index -= 1) {
    const ref = oldestFirst[index] as SegmentRef;
    const mustGo = [...closed].some(
      (other) => other.order > ref.order && rangesOverlap(rangeOf(other), rangeOf(ref)),
    );
    if (mustGo) closed.add(ref);
  }
  return [...closed];
}

/**
 * The lengths of extents that are certain to hold the merged output of `inputBlocks`. A closed data block is at least
 * three quarters full, so repacked items take at most a third more. Up to `runEndBlocks` stay unused in each extent.
 */
export function extentsFor(
  inputBlocks: number,
  isSplit: boolean,
  segmentBlocks: number = SEGMENT_BLOCKS,
  runEndBlocks: number = RUN_END_BLOCKS,
): readonly number[] {
  const worst = Math.ceil((inputBlocks * 4) / 3) + SEGMENT_BLOCKS_MIN;
  const one = Math.min(worst, segmentBlocks);
  const count = worst <= segmentBlocks ? 1 : Math.ceil(worst / (segmentBlocks - runEndBlocks));
  return Array.from({ length: count + (isSplit ? 1 : 0) }, () => one);
}
