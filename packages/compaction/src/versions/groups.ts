/*
 * The segments that were set aside, by dataset and snapshot. Immutable, and part of a manifest's view.
 *
 * A group has each key once, but its segments may overlap. They are kept in layers of disjoint segments, so that a reader needs one cursor
 * for each layer. Layers exist only in memory.
 */
import type { SegmentRef } from "@holdfast/segment";
import type { KeyRange } from "@holdfast/wire-format";
import { compareBytes } from "@holdfast/wire-format/stable";
import { ManifestError } from "../errors.ts";
import { Level } from "../level.ts";
import { datasetOf, groupCutOf, leastCutOf, sharesChunk } from "./aside.ts";

/** The versions that one snapshot sees, and that no later snapshot sees. */
export interface Group {
  readonly dataset: bigint;
  /** The cut of the snapshot. If the snapshot was destroyed, the group waits to be passed to an older snapshot. */
  readonly cut: number;
  readonly layers: readonly Level[];
}

type GroupsByCut = ReadonlyMap<number, Group>;

/** The number of recent small segments that are tracked, which is enough to find a shared chunk with free space. */
const RECENT_MAX = 32;

/** All groups of a volume. */
export class Groups {
  static readonly EMPTY: Groups = new Groups(new Map(), 0, []);
  /** The total number of blocks in the segments of all groups. */
  readonly blocks: number;
  /** The groups of each dataset that has some. A dataset's map stays the same object until one of its groups changes. */
  readonly byDataset: ReadonlyMap<bigint, GroupsByCut>;
  /** Some of the last written segments that share chunks. */
  readonly recentSmall: readonly SegmentRef[];

  private constructor(
    byDataset: ReadonlyMap<bigint, GroupsByCut>,
    blocks: number,
    recentSmall: readonly SegmentRef[],
  ) {
    this.recentSmall = recentSmall;
    this.byDataset = byDataset;
    this.blocks = blocks;
  }

  /** The groups of one dataset, in no order. */
  of(dataset: bigint): readonly Group[] {
    return [...(this.byDataset.get(dataset)?.values() ?? [])];
  }

  /** The segments of one dataset, or of all, in no order. */
  segments(dataset?: bigint): readonly SegmentRef[] {
    const datasets = dataset === undefined ? [...this.byDataset.keys()] : [dataset];
    return datasets.flatMap((each) => this.of(each).flatMap(segmentsIn));
  }

  has(ref: SegmentRef): boolean {
    const group = this.byDataset.get(datasetOf(ref.first))?.get(groupCutOf(ref));
    return group?.layers.some((layer) => layer.covering(ref.first)?.id === ref.id) ?? false;
  }

  /** Runs of disjoint segments with the versions that the snapshot at `cut` may see in a range of one dataset. */
  walksIn(range: KeyRange, cut: number, isReverse: boolean): readonly Iterable<SegmentRef>[] {
    const layers = this.of(datasetOf(range.start)).flatMap((group) => (group.cut < cut ? [] : group.layers));
    return layers.flatMap((layer) => {
      const from = layer.countWhile(({ last }) => compareBytes(last, range.start) < 0);
      const to = layer.countWhile(({ first }) => compareBytes(first, range.end) <= 0);
      return from < to ? [{ [Symbol.iterator]: () => walk(layer, { from, to, isReverse }, cut) }] : [];
    });
  }

  /** @throws {@link ManifestError} `ERR_HOLDFAST_MANIFEST_CORRUPT` when a removed segment is not there. */
  changed(change: Readonly<Record<"removed" | "added", readonly SegmentRef[]>>): Groups {
    if (change.removed.length + change.added.length === 0) return this;
    const touched = new Map<bigint, Map<number, Group>>();
    let { blocks } = this;
    const edit = (ref: SegmentRef, how: typeof withSegment): void => {
      const [dataset, cut] = [datasetOf(ref.first), groupCutOf(ref)];
      const groups = touched.getOrInsertComputed(dataset, () => new Map(this.byDataset.get(dataset)));
      const layers = how(groups.get(cut)?.layers ?? [], ref);
      if (layers.length > 0) groups.set(cut, { dataset, cut, layers });
      else groups.delete(cut);
    };
    for (const ref of change.removed) {
      edit(ref, withoutSegment);
      blocks -= ref.extent.lengthBlocks;
    }
    // Inserting in key order, each into the first layer where it fits, minimizes the number of layers.
    for (const ref of change.added.toSorted((a, b) => compareBytes(a.first, b.first))) {
      edit(ref, withSegment);
      blocks += ref.extent.lengthBlocks;
    }
    const byDataset = new Map(this.byDataset);
    for (const [dataset, groups] of touched) {
      if (groups.size > 0) byDataset.set(dataset, groups);
      else byDataset.delete(dataset);
    }
    const goneIds = new Set(change.removed.map(({ id }) => id));
    const small = [
      ...this.recentSmall.filter(({ id }) => !goneIds.has(id)),
      ...change.added.filter(sharesChunk),
    ];
    return new Groups(byDataset, blocks, small.sort((a, b) => Number(b.id - a.id)).slice(0, RECENT_MAX));
  }
}

/** The segments of a group, in no order. */
export function segmentsIn({ layers }: Group): SegmentRef[] {
  return layers.flatMap((layer) => layer.slice(0));
}

function withSegment(layers: readonly Level[], ref: SegmentRef): readonly Level[] {
  for (const [number, layer] of layers.entries()) {
    const index = placeIn(layer, ref);
    const next = layer.get(index);
    if (next === undefined || compareBytes(ref.last, next.first) < 0)
      return layers.with(number, layer.with(index, ref));
  }
  return [...layers, Level.of([ref])];
}

function withoutSegment(layers: readonly Level[], ref: SegmentRef): readonly Level[] {
  for (const [number, layer] of layers.entries()) {
    const index = placeIn(layer, ref);
    if (layer.get(index)?.id === ref.id)
      return layers.with(number, layer.without(index)).filter(({ length }) => length > 0);
  }
  throw new ManifestError(
    `segment ${ref.id} cannot leave the group of cut ${groupCutOf(ref)}: it is not there`,
    {
      level: ref.level,
      segment: ref.id,
    },
  );
}

function placeIn(layer: Level, { first }: SegmentRef): number {
  return layer.countWhile(({ last }) => compareBytes(last, first) < 0);
}

function* walk(
  layer: Level,
  { from, to, isReverse }: { readonly from: number; readonly to: number; readonly isReverse: boolean },
  cut: number,
): Generator<SegmentRef> {
  for (let step = 0; step < to - from; step += 1) {
    const ref = layer.get(isReverse ? to - 1 - step : from + step);
    if (ref !== undefined && leastCutOf(ref) < cut) yield ref;
  }
}
