/*
 * Level 0 as a list of sources, newest first. A source is a single segment, or a run: segments that were accepted together and share
 * one `order`. They are disjoint and therefore searched like a deeper level. Reads and limits count sources, however long a run is (I4).
 */
import type { SegmentRef } from "@holdfast/segment";
import type { Key, KeyRange } from "@holdfast/wire-format";
import { compareBytes } from "@holdfast/wire-format/stable";
import type { Level } from "./level.ts";

/** Positions on a level; `to` is not included. */
export interface Positions {
  readonly from: number;
  readonly to: number;
}

/** One source. A run that has only one segment counts as that segment. */
export interface LevelZeroSource extends Positions {
  readonly order: bigint;
  /** Undefined for a run. */
  readonly single: SegmentRef | undefined;
}

/** The sources of level 0 in one version of the manifest. */
export class LevelZero {
  readonly sources: readonly LevelZeroSource[];
  readonly #level: Level;

  constructor(level: Level, runOrders: ReadonlySet<bigint>) {
    const sources: LevelZeroSource[] = [];
    for (let from = 0, ref = level.get(0); ref !== undefined; ref = level.get(from)) {
      const { order } = ref;
      const to = runOrders.has(order) ? level.countWhile((other) => other.order >= order) : from + 1;
      sources.push({ from, to, order, single: to - from === 1 ? ref : undefined });
      from = to;
    }
    this.sources = sources;
    this.#level = level;
  }

  /** The runs, newest first. */
  get runs(): readonly LevelZeroSource[] {
    return this.sources.filter(({ single }) => single === undefined);
  }

  /** The segments outside runs, newest first. */
  get singles(): readonly SegmentRef[] {
    return this.sources.flatMap(({ single }) => single ?? []);
  }

  /** The segments whose bounds include `key`, newest first. */
  covering(key: Key): SegmentRef[] {
    const refs: SegmentRef[] = [];
    for (const source of this.sources) {
      const ref = source.single ?? this.#level.get(Math.min(this.#reaching(source, key), source.to - 1));
      if (ref !== undefined && compareBytes(ref.first, key) <= 0 && compareBytes(key, ref.last) <= 0)
        refs.push(ref);
    }
    return refs;
  }

  /** The sources that overlap `range`, each with the positions of the segments that do. */
  within({ start, end }: KeyRange): LevelZeroSource[] {
    const found: LevelZeroSource[] = [];
    for (const source of this.sources) {
      const { single } = source;
      if (single === undefined) {
        const from = this.#reaching(source, start);
        const to = this.#search(source, ({ first }) => compareBytes(first, end) <= 0);
        if (from < to) found.push({ ...source, from, to });
      } else if (compareBytes(single.first, end) <= 0 && compareBytes(start, single.last) <= 0)
        found.push(source);
    }
    return found;
  }

  /** The position of a run's first segment that does not end before `key`. */
  #reaching(run: LevelZeroSource, key: Key): number {
    return this.#search(run, ({ last }) => compareBytes(last, key) < 0);
  }

  #search({ order }: LevelZeroSource, isBefore: (ref: SegmentRef) => boolean): number {
    return this.#level.countWhile((ref) => ref.order > order || (ref.order === order && isBefore(ref)));
  }
}
