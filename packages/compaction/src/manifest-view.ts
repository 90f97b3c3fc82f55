/*
 * The manifest in memory, as of one version. Immutable.
 *
 * Two rules hold in it, and every reader relies on them:
 *
 *   1. Segments of a level from 1 on are disjoint.
 *   2. Of one key, a version on a smaller level is newer; on level 0, the one in the segment of greater order.
 */
import { type SegmentRef } from "@holdfast/segment";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { checkKey, compareBytes, KEY_BYTES } from "@holdfast/wire-format/stable";
import { ManifestError } from "./errors.ts";
import { Level } from "./level.ts";
import { LevelZero, type Positions } from "./level-zero.ts";
import { type SortedRunChange, SortedRunTable } from "./sorted-runs/run-table.ts";
import { ASIDE_LEVEL } from "./versions/aside.ts";
import { Groups } from "./versions/groups.ts";

/** The number of levels, which are numbered 0 to 7. */
export const LEVELS_MAX = 8;

/** How one version of the manifest differs from the one before. A segment that moves is in both lists. */
export interface ManifestChange {
  readonly removed: readonly SegmentRef[];
  readonly added: readonly SegmentRef[];
  /** The changes to segments of runs. These segments are not in the other two lists. */
  readonly runs?: SortedRunChange;
}

/** One version of the manifest. */
export class ManifestView {
  /** The view of a store without segments. */
  static readonly EMPTY: ManifestView = new ManifestView([]);
  /** The segments that only snapshots read. They are on no level, and are excluded from the view's counts and sizes. */
  readonly groups: Groups;
  readonly #levels: readonly Level[];
  #levelZero: LevelZero | undefined;
  readonly #runs: SortedRunTable;
  #listed: readonly (readonly SegmentRef[])[] | undefined;

  private constructor(
    levels: readonly Level[],
    runs: SortedRunTable = SortedRunTable.EMPTY,
    groups: Groups = Groups.EMPTY,
  ) {
    this.groups = groups;
    this.#runs = runs;
    this.#levels = levels.slice(0, levels.findLastIndex(({ length }) => length > 0) + 1);
  }

  /**
   * The view of these segments, in any order.
   *
   * @throws {@link ManifestError} `ERR_HOLDFAST_MANIFEST_CORRUPT` when segments overlap on a level from 1 on.
   */
  static of(refs: Iterable<SegmentRef>): ManifestView {
    const levels: SegmentRef[][] = [];
    const all = [...refs];
    for (const ref of all.filter(isLive)) {
      checkLevel(ref);
      while (levels.length <= ref.level) levels.push([]);
      (levels[ref.level] as SegmentRef[]).push(ref);
    }
    levels.forEach((level, number) => {
      level.sort(comparePlace);
      if (number > 0) checkDisjoint(level);
    });
    const groups = Groups.EMPTY.changed({ removed: [], added: all.filter(isAside) });
    return new ManifestView(
      levels.map((level) => Level.of(level)),
      SortedRunTable.EMPTY,
      groups,
    );
  }

  /** Segments by level, down to the deepest in use: level 0 newest first, others by key. The first use takes O(n); {@link level} does not. */
  get levels(): readonly (readonly SegmentRef[])[] {
    this.#listed ??= this.#levels.map((level) => level.slice(0));
    return this.#listed;
  }

  /** The number of segments on each level, down to the deepest in use. */
  get levelLengths(): readonly number[] {
    return this.#levels.map(({ length }) => length);
  }

  /** The number of segments in the view. */
  get segmentCount(): number {
    return this.#levels.reduce((count, level) => count + level.length, 0);
  }

  /** The total number of blocks in the segments of all levels. */
  get blocks(): number {
    return this.#levels.reduce((sum, level) => sum + level.blocks, 0);
  }

  /** True if a segment has so many deletions that compaction is about to drop them. */
  hasWorkedOff(): boolean {
    return this.#levels.some((level) => level.hasWorkedOff);
  }

  /** The segments of each run that is not accepted, by key. They are on no level, and no reader sees them. */
  get staged(): ReadonlyMap<bigint, Level> {
    return this.#runs.staged;
  }

  /** Blocks of the {@link staged} segments. */
  get stagedBlocks(): number {
    return [...this.staged.values()].reduce((sum, { blocks }) => sum + blocks, 0);
  }

  /** Level 0 as runs and single segments. */
  get levelZero(): LevelZero {
    this.#levelZero ??= new LevelZero(
      this.level(0),
      new Set(Array.from(this.#runs.accepted.values(), ({ order }) => order)),
    );
    return this.#levelZero;
  }

  /** Deepest level with a segment; 0 when there is none. */
  get deepestLevel(): number {
    return Math.max(0, this.#levels.length - 1);
  }

  /** The segments of one level: level 0 newest first, others by key. */
  level(number: number): Level {
    return this.#levels[number] ?? Level.EMPTY;
  }

  /** True if the view contains this segment on the level `ref.level`. */
  has(ref: SegmentRef): boolean {
    if (isAside(ref)) return this.groups.has(ref);
    const level = this.level(ref.level);
    return level.get(positionOf(ref, level))?.id === ref.id;
  }

  /** Segments that may hold `key`, newest first. */
  sourcesFor(key: Key): readonly SegmentRef[] {
    // A key that is a string or has the wrong length must throw. Otherwise it would look like a key that is absent.
    if (key.length !== KEY_BYTES || typeof key === "string") checkKey("key", key);
    const sources = this.levelZero.covering(key);
    for (let number = 1; number < this.#levels.length; number += 1) {
      const ref = this.level(number).covering(key);
      if (ref !== undefined) sources.push(ref);
    }
    return sources;
  }

  /** The segments that may hold keys of `range`, newest first. Within each level from 1 on, they are in key order. */
  sourcesIn(range: KeyRange): readonly SegmentRef[] {
    return this.runsIn(range).flat();
  }

  /** Like {@link sourcesIn}, grouped into runs, newest first. A run is a list of disjoint segments in key order, to be read in sequence. */
  runsIn(range: KeyRange): readonly (readonly SegmentRef[])[] {
    return this.#levels.flatMap((level, number) => {
      if (number === 0) return this.levelZero.within(range).map(({ from, to }) => level.slice(from, to));
      const overlapping = this.overlapping(number, range);
      return overlapping.length === 0 ? [] : [overlapping];
    });
  }

  /**
   * Like {@link runsIn}, but each sorted sequence of segments is a lazy iterable in the scan's direction, so only the
   * visited part has a cost.
   */
  walksIn(range: KeyRange, isReverse: boolean): readonly Iterable<SegmentRef>[] {
    const walks: Iterable<SegmentRef>[] = [];
    for (const source of this.levelZero.within(range))
      walks.push(
        source.single === undefined ? new LevelWalk(this.level(0), source, isReverse) : [source.single],
      );
    for (let number = 1; number < this.#levels.length; number += 1) {
      const level = this.level(number);
      const positions = positionsOf(range, level);
      if (positions.from < positions.to) walks.push(new LevelWalk(level, positions, isReverse));
    }
    return walks;
  }

  /** Segments of one level that overlap `range`, in the level's order; the first `countMax` of them. */
  overlapping(level: number, range: KeyRange, countMax: number = Infinity): readonly SegmentRef[] {
    if (level === 0)
      return this.levelZero
        .within(range)
        .flatMap(({ single, from, to }) => single ?? this.level(0).slice(from, to))
        .slice(0, countMax);
    const { from, to } = positionsOf(range, this.level(level));
    return this.level(level).slice(from, Math.min(to, from + countMax));
  }

  /** The number of segments of one level that overlap `range`. */
  countOverlapping(level: number, range: KeyRange): number {
    if (level === 0)
      return this.levelZero.within(range).reduce((count, { from, to }) => count + to - from, 0);
    const { from, to } = positionsOf(range, this.level(level));
    return Math.max(0, to - from);
  }

  /**
   * The next version, in O(log n) for each segment of the change.
   *
   * @throws {@link ManifestError} `ERR_HOLDFAST_MANIFEST_CORRUPT` as {@link of}, and when a removed segment is not there.
   */
  changed(change: ManifestChange): ManifestView {
    const ofRuns = change.runs && this.#runs.changed(change.runs);
    const runs = ofRuns?.table ?? this.#runs;
    const groups = this.groups.changed({
      removed: change.removed.filter(isAside),
      added: change.added.filter(isAside),
    });
    const removed = change.removed.filter(isLive).concat(ofRuns?.left ?? []);
    const added = change.added.filter(isLive).concat(ofRuns?.entered ?? []);
    if (this.#levels.length === 0 && removed.length === 0)
      return new ManifestView(ManifestView.of(added).#levels, runs, groups);
    const levels = Array.from({ length: LEVELS_MAX }, (_, number) => this.level(number));
    for (const ref of removed) {
      const level = levels[ref.level] ?? Level.EMPTY;
      const index = positionOf(ref, level);
      if (level.get(index)?.id !== ref.id)
        throw new ManifestError(`segment ${ref.id} cannot leave level ${ref.level}: it is not there`, {
          level: ref.level,
          segment: ref.id,
        });
      levels[ref.level] = level.without(index);
    }
    for (const ref of added) {
      checkLevel(ref);
      const level = levels[ref.level] ?? Level.EMPTY;
      const index = positionOf(ref, level);
      const longer = level.with(index, ref);
      if (ref.level > 0) checkDisjoint(longer.slice(index - 1, index + 2));
      levels[ref.level] = longer;
    }
    return new ManifestView(levels, runs, groups);
  }

  /** The view without the segments of these ids and with others added. It takes O(n), unlike {@link changed}. */
  replace(removedIds: ReadonlySet<bigint>, added: readonly SegmentRef[]): ManifestView {
    const all = [...this.levels.flat(), ...this.groups.segments()];
    return this.changed({ removed: all.filter(({ id }) => removedIds.has(id)), added });
  }
}

/** The keys from a segment's first to its last. */
export function rangeOf(ref: SegmentRef): KeyRange {
  return { start: ref.first, end: ref.last };
}

/** The smallest range that covers all these segments, of which there is at least one. */
export function hullOf(refs: readonly SegmentRef[]): KeyRange {
  let { first: start, last: end } = refs[0] as SegmentRef;
  for (const { first, last } of refs) {
    if (compareBytes(first, start) < 0) start = first;
    if (compareBytes(last, end) > 0) end = last;
  }
  return { start, end };
}

/** The total number of blocks in these segments, without the unused rest of their chunks. */
export function blocksOf(refs: readonly SegmentRef[]): number {
  return refs.reduce((sum, { extent }) => sum + extent.lengthBlocks, 0);
}

/** Compares segments by first key. */
export function compareFirst(a: SegmentRef, b: SegmentRef): number {
  return compareBytes(a.first, b.first);
}

/** Compares level-0 segments: newest first, and by key if their `order` is equal. */
export function compareAge(a: SegmentRef, b: SegmentRef): number {
  if (a.order !== b.order) return a.order > b.order ? -1 : 1;
  return compareFirst(a, b);
}

function isAside({ level }: SegmentRef): boolean {
  return level === ASIDE_LEVEL;
}

function isLive(ref: SegmentRef): boolean {
  return !isAside(ref);
}

function checkDisjoint(sorted: readonly SegmentRef[]): void {
  sorted.forEach((ref, index) => {
    const previous = sorted[index - 1];
    if (previous !== undefined && compareBytes(previous.last, ref.first) >= 0)
      throw corrupt(ref, `it overlaps segment ${previous.id} on level ${ref.level}`);
  });
}

function checkLevel(ref: SegmentRef): void {
  if (ref.level >= LEVELS_MAX) throw corrupt(ref, `level ${ref.level} does not exist`);
}

/** Compares two segments by their position within one level. */
function comparePlace(a: SegmentRef, b: SegmentRef): number {
  return (a.level === 0 ? compareAge(a, b) : compareFirst(a, b)) || Number(a.id - b.id);
}

/** The index that a segment has on its level, or at which it would be inserted. */
function positionOf(ref: SegmentRef, level: Level): number {
  return level.countWhile((other) => comparePlace(other, ref) < 0);
}

/** The positions of the segments that overlap a range, on a level from 1 on; `to` is not included. */
function positionsOf({ start, end }: KeyRange, level: Level): Positions {
  // True if no segment of the level begins after the range's end. Most scans have no upper bound, so this check usually
  // saves the search for the end position.
  const isOpen = compareBytes(level.get(level.length - 1)?.first ?? end, end) <= 0;
  return {
    from: level.countWhile(({ last }) => compareBytes(last, start) < 0),
    to: isOpen ? level.length : level.countWhile(({ first }) => compareBytes(first, end) <= 0),
  };
}

function corrupt(ref: SegmentRef, reason: string): ManifestError {
  return new ManifestError(`segment ${ref.id} cannot be in the manifest: ${reason}`, {
    level: ref.level,
    segment: ref.id,
  });
}

/** Iterates over a slice of a level. It is a class, because creating an object literal or a generator for each scan is slow. */
class LevelWalk implements Iterable<SegmentRef> {
  readonly #level: Level;
  readonly #from: number;
  readonly #to: number;
  readonly #isReverse: boolean;

  constructor(
    level: Level,
    { from, to }: { readonly from: number; readonly to: number },
    isReverse: boolean,
  ) {
    this.#level = level;
    this.#from = from;
    this.#to = to;
    this.#isReverse = isReverse;
  }

  [Symbol.iterator](): Iterator<SegmentRef> {
    const stride = this.#isReverse ? -1 : 1;
    let at = (this.#isReverse ? this.#to - 1 : this.#from) - stride;
    const next = (): IteratorResult<SegmentRef> => {
      at += stride;
      const value = this.#from <= at && at < this.#to ? this.#level.get(at) : undefined;
      return value === undefined ? { value, done: true } : { value, done: false };
    };
    return { next };
  }
}
