/*
 * Chooses segments to rewrite on their own level when the volume is short of space.
 *
 * A rewrite merges adjacent segments of one level. It omits items that newer segments shadow, and deletions with no older data below.
 * Its output stays on the level, so readers see no change. A rewrite is always possible: it gets one chunk less than its inputs
 * occupy, or whatever space is available, and the inputs are kept if the output does not fit. So each applied rewrite frees space, and
 * rewriting terminates.
 *
 * The share of a segment that a newer one shadows is estimated by assuming evenly spread keys. A segment is never rewritten twice on
 * account of the same newer segment.
 */
import type { SegmentRef } from "@holdfast/segment";
import { CHUNK_BLOCKS } from "@holdfast/segment/stable";
import { FIRST_KEY, rangesOverlap } from "@holdfast/wire-format/stable";
import type { CompactionJob, CompactionResult } from "./compaction-job.ts";
import { type ManifestView, blocksOf, hullOf, rangeOf } from "./manifest-view.ts";
import { longItemBlocksOf, segmentBlocksOf } from "./output-room.ts";
import { type CompactionJobSpan, type CompactionPlan, JOB_INPUTS_MAX } from "./plan.ts";

/** The maximum number of inputs of a rewrite. It is enough to combine many small segments into one. */
const GROUP_MAX = 16;

/** The number of segments that one call of `plan` examines. A large volume is searched over several calls. */
const LOOK_MAX = 4096;

/** The approximate overhead of a segment beyond its items, in blocks. */
const TAIL_BLOCKS = 3;

/** The maximum number of unsuccessful rewrites that are remembered. */
const KEPT_MAX = 4096;

/** The constraints for planning a rewrite. */
export interface RewriteWishes {
  /** The maximum total size of the inputs, in blocks. */
  readonly blocksMax: number;
  /**
   * The blocks available for the output; by default as many as the inputs occupy. If it is set, segments are tried one at a time,
   * since only reading a segment shows whether its live items fit.
   */
  readonly roomBlocks?: number;
  /** The minimum share of the inputs' blocks that must be freed, from 0 to 1. At least one chunk is always required. */
  readonly leastShare: number;
  /** The size of a full output segment, in blocks. */
  readonly segmentBlocks: number;
}

/** Adjacent segments that could be rewritten together, with the expected gain. */
interface Candidate {
  readonly refs: readonly SegmentRef[];
  readonly newer: readonly SegmentRef[];
  /** The share of their blocks that a rewrite is expected to free. */
  readonly share: number;
}

/** A segment with an estimate of its live blocks. */
interface Estimate {
  readonly ref: SegmentRef;
  /** The newer segments that may shadow some of its items. */
  readonly newer: readonly SegmentRef[];
  readonly liveBlocks: number;
  readonly isBusy: boolean;
}

/** The facts that an earlier rewrite has measured for a segment. */
interface Known {
  /** The ids of the newer segments that were already taken into account. */
  readonly newer: ReadonlySet<bigint>;
  /** The segment's live blocks at that time. */
  readonly liveBlocks: number;
}

/** Plans rewrites, and remembers their results. */
export class Rewrites {
  readonly #known: Map<bigint, Known> = new Map();
  /** For each rewrite that gained nothing, the output blocks that it was given, by {@link nameOf}. */
  readonly #kept: Map<string, number> = new Map();
  #lookFrom = 0;

  /**
   * Plans the rewrite with the best expected gain for its work; undefined when none is worthwhile.
   *
   * @param busyIds - Segments that running jobs read.
   * @param spans - Where those jobs may put segments.
   */
  plan(
    view: ManifestView,
    busyIds: ReadonlySet<bigint>,
    spans: readonly CompactionJobSpan[],
    { blocksMax, roomBlocks = Infinity, leastShare, segmentBlocks }: RewriteWishes,
  ): CompactionPlan | undefined {
    this.#forget(view);
    const lengthMax = roomBlocks === Infinity ? GROUP_MAX : 1;
    let best: Candidate | undefined;
    for (const [level, start, estimates] of this.#look(view, busyIds)) {
      const orderAt = (index: number): bigint | undefined => view.level(level).get(start + index)?.order;
      for (let from = 0; from < estimates.length; from += 1) {
        const candidate = bestGroupFrom(estimates, from, {
          level,
          orderAt,
          blocksMax,
          lengthMax,
          segmentBlocks,
        });
        if (candidate === undefined || candidate.share < leastShare || candidate.share <= (best?.share ?? 0))
          continue;
        const { refs: upper, newer } = candidate;
        const triedBlocks =
          this.#kept.get(nameOf({ upper, newer, dropTombstones: !hasOlder(upper, view) })) ?? -1;
        if (triedBlocks >= Math.min(roomBlocks, wholeRoomOf(candidate.refs))) continue;
        const hull = hullOf(candidate.refs);
        if (!spans.some((span) => span.level === level && rangesOverlap(span.range, hull))) best = candidate;
      }
    }
    if (best === undefined) return undefined;
    return planOf(best, view, { roomBlocks, segmentBlocks: segmentBlocksOf(best.refs, segmentBlocks) });
  }

  /** The number of calls of {@link plan} needed to examine every segment. */
  partsOf(view: ManifestView): number {
    return Math.ceil(view.segmentCount / LOOK_MAX);
  }

  /** Records the result of a rewrite, so that its segments are not rewritten again on account of the same newer segments. */
  done(job: CompactionJob, result: CompactionResult): void {
    const outputBlocks = job.outputs.reduce((sum, { extent }) => sum + extent.lengthBlocks, 0);
    if (result.isKept) this.#kept.set(nameOf(job), outputBlocks);
    // The rewrite had less than its full space, so it may still succeed with more.
    if (result.isKept && outputBlocks < wholeRoomOf(job.upper)) return;
    const newer = job.newer.map(({ id }) => id);
    const liveShare = result.isKept ? result.liveBlocks / blocksOf(job.upper) : 1;
    for (const { id, extent } of result.isKept ? job.upper : result.outputs) {
      const before = this.#known.get(id);
      const liveBlocks = Math.min(before?.liveBlocks ?? Infinity, extent.lengthBlocks * liveShare);
      this.#known.set(id, { newer: new Set([...(before?.newer ?? []), ...newer]), liveBlocks });
    }
  }

  /** Estimates the next {@link LOOK_MAX} segments, grouped by level. The next call continues after them. */
  #look(
    view: ManifestView,
    busyIds: ReadonlySet<bigint>,
  ): readonly (readonly [level: number, start: number, estimates: readonly Estimate[]])[] {
    const count = view.segmentCount;
    const from = this.#lookFrom < count ? this.#lookFrom : 0;
    this.#lookFrom = from + LOOK_MAX;
    const covered = new Map<string, number>();
    let position = 0;
    return view.levelLengths.map((length, level) => {
      const start = Math.max(0, from - position);
      const end = Math.max(0, from + LOOK_MAX - position);
      position += length;
      return [
        level,
        start,
        view
          .level(level)
          .slice(start, end)
          .map((ref) => this.#estimate(ref, view, busyIds, covered)),
      ] as const;
    });
  }

  #estimate(
    ref: SegmentRef,
    view: ManifestView,
    busyIds: ReadonlySet<bigint>,
    covered: Map<string, number>,
  ): Estimate {
    const known = this.#known.get(ref.id);
    const newer = newerThan(ref, view);
    let hiddenItems = 0;
    for (const other of newer) {
      if (known?.newer.has(other.id) === true) continue;
      const name = `${other.id} ${ref.level}`;
      const coveredCount = covered.getOrInsertComputed(name, () => coveredBy(other, ref.level, view).length);
      hiddenItems += other.itemCount / Math.max(1, coveredCount);
    }
    if (ref.tombstoneCount > 0 && ref.keptDeletions === undefined && !hasOlder([ref], view))
      hiddenItems += ref.tombstoneCount;
    const liveShare = Math.max(0, 1 - hiddenItems / ref.itemCount);
    const knownBlocks = known?.liveBlocks ?? ref.extent.lengthBlocks;
    // Assumes optimistically that the segment's long value is among the shadowed items.
    const longBlocks = hiddenItems > 0 ? longItemBlocksOf(ref) : 0;
    const liveBlocks = Math.max(0, Math.min(knownBlocks * liveShare, knownBlocks - longBlocks));
    const isBusy = busyIds.has(ref.id) || newer.some(({ id }) => busyIds.has(id));
    return { ref, newer, liveBlocks, isBusy };
  }

  /** Bounds the remembered results, and drops those of segments that no longer exist. */
  #forget(view: ManifestView): void {
    if (this.#kept.size > KEPT_MAX) this.#kept.clear();
    if (this.#known.size <= 2 * view.segmentCount) return;
    const ids = new Set(view.levels.flatMap((refs) => refs.map(({ id }) => id)));
    for (const id of this.#known.keys()) if (!ids.has(id)) this.#known.delete(id);
  }
}

/**
 * A cache key made of everything that determines a rewrite's output. That includes whether deletions can be dropped,
 * which changes once older segments are gone.
 */
function nameOf({
  upper,
  newer,
  dropTombstones,
}: Pick<CompactionJob, "upper" | "newer" | "dropTombstones">): string {
  const dropsAny = dropTombstones && upper.some(({ tombstoneCount }) => tombstoneCount > 0);
  return `${idsOf(upper)} under ${idsOf(newer)}${dropsAny ? " without deletions" : ""}`;
}

function idsOf(refs: readonly SegmentRef[]): string {
  return refs.map(({ id }) => id).join(" ");
}

/** Rounds the length of a segment up to whole chunks, in blocks. */
export function occupiedBlocks(lengthBlocks: number): number {
  return Math.ceil(lengthBlocks / CHUNK_BLOCKS) * CHUNK_BLOCKS;
}

/** True if segments of these lengths occupy fewer chunks than the inputs of a rewrite. */
export function isGain(inputs: readonly SegmentRef[], ...lengths: readonly number[]): boolean {
  return allOccupied(lengths) < allOccupied(inputs.map(({ extent }) => extent.lengthBlocks));
}

function allOccupied(lengths: readonly number[]): number {
  return lengths.reduce((sum, length) => sum + occupiedBlocks(length), 0);
}

/** The largest output, in blocks, with which a rewrite still frees space: one chunk less than its inputs occupy. */
function wholeRoomOf(refs: readonly SegmentRef[]): number {
  return allOccupied(refs.map(({ extent }) => extent.lengthBlocks)) - CHUNK_BLOCKS;
}

/** The level and the limits that apply to all candidate groups. */
interface Group {
  readonly level: number;
  /** The `order` of the segment at an index of the estimates. It also knows the neighbours before and after them. */
  readonly orderAt: (index: number) => bigint | undefined;
  readonly blocksMax: number;
  readonly lengthMax: number;
  readonly segmentBlocks: number;
}

/** Estimates the blocks that live items occupy after repacking. No item is split, and each segment has a fixed overhead. */
function packedBlocks(
  liveBlocks: number,
  { itemBlocks, segmentBlocks }: { readonly itemBlocks: number; readonly segmentBlocks: number },
): number {
  const roomBlocks = segmentBlocks - TAIL_BLOCKS;
  const fullBlocks = Math.max(itemBlocks, Math.floor(roomBlocks / itemBlocks) * itemBlocks);
  const fullCount = Math.floor(liveBlocks / fullBlocks);
  const rest = liveBlocks - fullCount * fullBlocks;
  return (
    fullCount * occupiedBlocks(fullBlocks + TAIL_BLOCKS) +
    (rest < 1 ? 0 : occupiedBlocks(Math.ceil(rest) + TAIL_BLOCKS))
  );
}

/** The best group of neighbours that begins at `from`. */
function bestGroupFrom(
  estimates: readonly Estimate[],
  from: number,
  { level, orderAt, blocksMax, lengthMax, segmentBlocks }: Group,
): Candidate | undefined {
  let best: Candidate | undefined;
  let [blocks, occupied, live, itemCount] = [0, 0, 0, 0];
  let fullBlocks = segmentBlocks;
  const newer = new Map<bigint, SegmentRef>();
  for (let index = from; index < Math.min(estimates.length, from + lengthMax); index += 1) {
    const { ref, newer: hiding, liveBlocks, isBusy } = estimates[index] as Estimate;
    blocks += ref.extent.lengthBlocks;
    // A long value may exceed every limit alone. Its segment must be tried, or deleting it would free nothing on a full volume.
    const isLongAlone = index === from && longItemBlocksOf(ref) > 0;
    if (isBusy || (blocks > blocksMax && !isLongAlone)) break;
    occupied += occupiedBlocks(ref.extent.lengthBlocks);
    fullBlocks = segmentBlocksOf([ref], fullBlocks);
    live += liveBlocks;
    itemCount += ref.itemCount;
    for (const other of hiding) newer.set(other.id, other);
    // On level 0, a group with several `order` values must include all segments of each, or versions would be reordered.
    // Segments of a single `order` are disjoint and may be rewritten separately, which matters when all together do not
    // fit.
    const first = estimates[from]?.ref;
    const isCut =
      level === 0 &&
      first?.order !== ref.order &&
      (orderAt(index + 1) === ref.order || orderAt(from - 1) === first?.order);
    const gain = occupied - packedBlocks(live, { itemBlocks: blocks / itemCount, segmentBlocks: fullBlocks });
    const share = gain / occupied;
    if (isCut || gain < CHUNK_BLOCKS || share < (best?.share ?? 0)) continue;
    const refs = estimates.slice(from, index + 1).map((neighbour) => neighbour.ref);
    best = { refs, newer: [...newer.values()], share };
  }
  if (best === undefined) return undefined;
  const ids = new Set(best.refs.map(({ id }) => id));
  return { ...best, newer: best.newer.filter(({ id }) => !ids.has(id)).slice(0, JOB_INPUTS_MAX) };
}

function planOf(
  { refs, newer }: Candidate,
  view: ManifestView,
  { roomBlocks, segmentBlocks }: { readonly roomBlocks: number; readonly segmentBlocks: number },
): CompactionPlan {
  // The output space is capped, because a larger output would free nothing.
  const blocks = Math.min(roomBlocks, wholeRoomOf(refs));
  return {
    upperLevel: refs[0]?.level ?? 0,
    upper: refs,
    lower: [],
    newer,
    isMove: false,
    isRewrite: true,
    dropTombstones: !hasOlder(refs, view),
    splitAfter: undefined,
    outputBlocks: Array.from({ length: Math.ceil(blocks / segmentBlocks) }, (_, index) =>
      Math.min(segmentBlocks, blocks - index * segmentBlocks),
    ),
    nextCursor: FIRST_KEY,
  };
}

/** Segments that may hold newer versions of the keys of `ref`. */
function newerThan(ref: SegmentRef, view: ManifestView): readonly SegmentRef[] {
  const above = view.levelLengths.flatMap((_, level) =>
    level < ref.level ? view.overlapping(level, rangeOf(ref)) : [],
  );
  return ref.level > 0 ? above : view.overlapping(0, rangeOf(ref)).filter(({ order }) => order > ref.order);
}

/** The segments of a level whose items `newer` may shadow. */
function coveredBy(newer: SegmentRef, level: number, view: ManifestView): readonly SegmentRef[] {
  const refs = view.overlapping(level, rangeOf(newer));
  return level > 0 || newer.level > 0 ? refs : refs.filter(({ order }) => order < newer.order);
}

/** True if an older segment may hold keys in the range of these adjacent segments. */
function hasOlder(refs: readonly SegmentRef[], view: ManifestView): boolean {
  const hull = hullOf(refs);
  const [oldest] = refs.slice(-1);
  return view.levelLengths.some((_, level) => {
    if (level > (oldest?.level ?? 0)) return view.countOverlapping(level, hull) > 0;
    if (level > 0 || oldest?.level !== 0) return false;
    return view.overlapping(0, hull).some(({ order }) => order < oldest.order);
  });
}
