/*
 * Which segments to write anew where they are, when the volume is short of space.
 *
 * A rewrite takes neighbours of one level and leaves out what newer segments hide, and deletions under which nothing older
 * lies. Its output stays on the level, so nobody reads anything else than before. It is the step of compaction that is always
 * possible: it is given a chunk less than its inputs occupy, or what there is for one that is longer, and they stay if its output does
 * not fit. So each rewrite that counts leaves more free space than there was, and they come to an end.
 *
 * How much a segment hides of an older one is estimated: as if its keys were spread evenly over what it covers. What was
 * rewritten under a segment is not rewritten for its sake again.
 */
import type { SegmentRef } from "@holdfast/segment";
import { CHUNK_BLOCKS } from "@holdfast/segment/stable";
import { FIRST_KEY, rangesOverlap } from "@holdfast/wire-format/stable";
import type { CompactionJob, CompactionResult } from "./job.ts";
import { type ManifestView, blocksOf, hullOf, rangeOf } from "./manifest-view.ts";
import { longItemBlocksOf, segmentBlocksOf } from "./output-room.ts";
import { type CompactionPlan, JOB_INPUTS_MAX, type JobSpan } from "./plan.ts";

/** Segments that one rewrite takes in: enough to make one of many small ones. */
const GROUP_MAX = 16;

/** Segments that one call looks at: a large volume is searched part by part. */
const LOOK_MAX = 4096;

/** Blocks of a segment beside its items, about. */
const TAIL_BLOCKS = 3;

/** Groups that are remembered to have stayed. */
const KEPT_MAX = 4096;

/** What a rewrite should be like. */
export interface RewriteWishes {
  /** Blocks of its inputs together. */
  readonly blocksMax: number;
  /**
   * Blocks that there are for its output; default: as many as its inputs occupy. With it segments are tried one by one, since only
   * reading shows whether what is live of one fits.
   */
  readonly roomBlocks?: number;
  /** Part of them that should come free, 0 … 1; a chunk in any case. */
  readonly leastShare: number;
  /** Blocks of a full segment that it writes. */
  readonly segmentBlocks: number;
}

/** A group of neighbours and what is expected of it. */
interface Candidate {
  readonly refs: readonly SegmentRef[];
  readonly newer: readonly SegmentRef[];
  /** What comes free of what they occupy. */
  readonly share: number;
}

/** A segment with what is expected of it. */
interface Estimate {
  readonly ref: SegmentRef;
  /** Those that may hide something of it and were not there when it was written anew. */
  readonly newer: readonly SegmentRef[];
  readonly liveBlocks: number;
  readonly isBusy: boolean;
}

/** What a rewrite found out about a segment. */
interface Known {
  /** The newer segments that it was looked at under. */
  readonly newer: ReadonlySet<bigint>;
  /** What was live then. */
  readonly liveBlocks: number;
}

/** Plans rewrites, and remembers what they came to. */
export class Rewrites {
  readonly #known: Map<bigint, Known> = new Map();
  /** The blocks that there were for groups that stayed, by {@link nameOf}. */
  readonly #kept: Map<string, number> = new Map();
  #lookFrom = 0;

  /**
   * The rewrite that most is expected of in relation to its work; undefined when none is worthwhile.
   *
   * @param busyIds - Segments that jobs still running read.
   * @param spans - Where those jobs may put segments.
   */
  plan(
    view: ManifestView,
    busyIds: ReadonlySet<bigint>,
    spans: readonly JobSpan[],
    { blocksMax, roomBlocks = Infinity, leastShare, segmentBlocks }: RewriteWishes,
  ): CompactionPlan | undefined {
    this.#forget(view);
    const lengthMax = roomBlocks === Infinity ? GROUP_MAX : 1;
    let best: Candidate | undefined;
    for (const [level, estimates] of this.#look(view, busyIds)) {
      for (let from = 0; from < estimates.length; from += 1) {
        const candidate = bestGroupFrom(estimates, from, { level, blocksMax, lengthMax, segmentBlocks });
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

  /** Calls of {@link plan} that it takes to look at every segment. */
  partsOf(view: ManifestView): number {
    return Math.ceil(view.segmentCount / LOOK_MAX);
  }

  /** A rewrite is done: its outputs, or the inputs that stayed, are known to be free of what was newer then. */
  done(job: CompactionJob, result: CompactionResult): void {
    const outputBlocks = job.outputs.reduce((sum, { extent }) => sum + extent.lengthBlocks, 0);
    if (result.isKept) this.#kept.set(nameOf(job), outputBlocks);
    // With more room it may be worthwhile.
    if (result.isKept && outputBlocks < wholeRoomOf(job.upper)) return;
    const newer = job.newer.map(({ id }) => id);
    const liveShare = result.isKept ? result.liveBlocks / blocksOf(job.upper) : 1;
    for (const { id, extent } of result.isKept ? job.upper : result.outputs) {
      const before = this.#known.get(id);
      const liveBlocks = Math.min(before?.liveBlocks ?? Infinity, extent.lengthBlocks * liveShare);
      this.#known.set(id, { newer: new Set([...(before?.newer ?? []), ...newer]), liveBlocks });
    }
  }

  /** Estimates for a part of the segments, level by level; the next call goes on behind it. */
  #look(
    view: ManifestView,
    busyIds: ReadonlySet<bigint>,
  ): readonly (readonly [number, readonly Estimate[]])[] {
    const count = view.segmentCount;
    const from = this.#lookFrom < count ? this.#lookFrom : 0;
    this.#lookFrom = from + LOOK_MAX;
    const covered = new Map<string, number>();
    let position = 0;
    return view.levelLengths.map((length, level) => {
      const start = Math.max(0, from - position);
      const limit = Math.max(0, from + LOOK_MAX - position);
      // A part ends so deep in a run that no group takes its beginning for all of it.
      const cutRun =
        level === 0 ? view.levelZero.runs.find((run) => run.from < limit && limit < run.to) : undefined;
      const end = cutRun === undefined ? limit : Math.min(cutRun.to, limit + GROUP_MAX);
      position += length;
      return [
        level,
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
      const coveredCount = covered.get(name) ?? coveredBy(other, ref.level, view).length;
      covered.set(name, coveredCount);
      hiddenItems += other.itemCount / Math.max(1, coveredCount);
    }
    if (ref.tombstoneCount > 0 && ref.keptDeletions === undefined && !hasOlder([ref], view))
      hiddenItems += ref.tombstoneCount;
    const liveShare = Math.max(0, 1 - hiddenItems / ref.itemCount);
    const knownBlocks = known?.liveBlocks ?? ref.extent.lengthBlocks;
    // Any hidden item may be the long one.
    const longBlocks = hiddenItems > 0 ? longItemBlocksOf(ref) : 0;
    const liveBlocks = Math.max(0, Math.min(knownBlocks * liveShare, knownBlocks - longBlocks));
    const isBusy = busyIds.has(ref.id) || newer.some(({ id }) => busyIds.has(id));
    return { ref, newer, liveBlocks, isBusy };
  }

  /** Forgets what is said of segments that are gone. */
  #forget(view: ManifestView): void {
    if (this.#kept.size > KEPT_MAX) this.#kept.clear();
    if (this.#known.size <= 2 * view.segmentCount) return;
    const ids = new Set(view.levels.flatMap((refs) => refs.map(({ id }) => id)));
    for (const id of this.#known.keys()) if (!ids.has(id)) this.#known.delete(id);
  }
}

/** All that decides the output of a rewrite. Deletions that had to stay may go once the older segments are gone. */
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

/** Blocks of the chunks that a segment of so many blocks occupies. */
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

/** Blocks in which a rewrite is a gain: a chunk less than its inputs occupy. */
function wholeRoomOf(refs: readonly SegmentRef[]): number {
  return allOccupied(refs.map(({ extent }) => extent.lengthBlocks)) - CHUNK_BLOCKS;
}

/** What groups have in common. */
interface Group {
  readonly level: number;
  readonly blocksMax: number;
  readonly lengthMax: number;
  readonly segmentBlocks: number;
}

/** Blocks that items occupy when they are written into full segments: none is cut, and each segment has a tail. */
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
  { level, blocksMax, lengthMax, segmentBlocks }: Group,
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
    // Of several ages on level 0 all pieces come along: what is between two ages must not pass either. Pieces of one age alone
    // are disjoint, and each may go by itself: all together may be more than there is room for.
    const first = estimates[from]?.ref;
    const next = estimates[index + 1]?.ref;
    const previous = estimates[from - 1]?.ref;
    const isCut =
      level === 0 &&
      first?.order !== ref.order &&
      (next?.order === ref.order || previous?.order === first?.order);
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
  // What does not fit is no gain.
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

/** Segments that may hold newer versions of its keys. */
function newerThan(ref: SegmentRef, view: ManifestView): readonly SegmentRef[] {
  const above = view.levelLengths.flatMap((_, level) =>
    level < ref.level ? view.overlapping(level, rangeOf(ref)) : [],
  );
  return ref.level > 0 ? above : view.overlapping(0, rangeOf(ref)).filter(({ order }) => order > ref.order);
}

/** Segments of a level that a newer one may hide something of. */
function coveredBy(newer: SegmentRef, level: number, view: ManifestView): readonly SegmentRef[] {
  const refs = view.overlapping(level, rangeOf(newer));
  return level > 0 || newer.level > 0 ? refs : refs.filter(({ order }) => order < newer.order);
}

/** True if something older may hold keys of these neighbours. */
function hasOlder(refs: readonly SegmentRef[], view: ManifestView): boolean {
  const hull = hullOf(refs);
  const [oldest] = refs.slice(-1);
  return view.levelLengths.some((_, level) => {
    if (level > (oldest?.level ?? 0)) return view.countOverlapping(level, hull) > 0;
    if (level > 0 || oldest?.level !== 0) return false;
    return view.overlapping(0, hull).some(({ order }) => order < oldest.order);
  });
}
