/*
 * Estimates which moments read the bytes of a dataset. The moments are its snapshots, oldest first, and then the present.
 *
 * A version is read by a span of moments: from the first snapshot after its cut, to the last one before the version that replaced it (V2).
 * That is the snapshot of its group if it was set aside. Otherwise newer segments are asked for its key, since a merge may be far off. No
 * counter follows these spans, so rows are sampled at even distances through the bytes.
 */
import type { ManifestView } from "@holdfast/compaction";
import { datasetRange } from "@holdfast/item-store";
import { cutsOf, type SegmentRef, StaleSegmentError } from "@holdfast/segment";
import { addTo, apportion, sumOf } from "./apportion.ts";
import { ownerOf } from "./segment-owners.ts";
import type { Row, SegmentRows } from "./segment-rows.ts";

/** The bytes that one dataset has in a segment. */
export interface Piece {
  readonly ref: SegmentRef;
  readonly bytes: number;
}

/** The live segments of a dataset, or one of its groups. */
export interface Stratum {
  readonly dataset: bigint;
  /** Of the dataset's snapshots, rising. */
  readonly cuts: readonly number[];
  /** The cut of the group; Infinity for live segments. */
  readonly group: number;
  readonly pieces: readonly Piece[];
}

/** Bytes that the moments from `first` to `last` read; none reads them if `first` is greater. */
export interface Share {
  readonly first: number;
  readonly last: number;
  readonly bytes: number;
}

/** What a sampler needs. */
export interface SamplerOptions {
  readonly view: ManifestView;
  readonly segments: SegmentRows;
  /** Bytes of all strata that will be sampled. */
  readonly totalBytes: number;
  readonly pause: () => Promise<void>;
  /** The present manifest. It throws the error if that still has the segment. */
  readonly viewAfter: (error: StaleSegmentError) => Promise<ManifestView>;
}

/** Samples of one account: the standard error of a share is at most 1.6 % of the sampled bytes. */
const SAMPLES = 1024;

/** Samples of a stratum, however small it is beside the others. */
const SAMPLES_MIN = 32;

/** Its multiples spread evenly, and fall in step with no pattern of keys. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

/** Samples the strata of one account. */
export class Sampler {
  readonly #options: SamplerOptions;
  #view: ManifestView;
  #phase = 0;

  constructor(options: SamplerOptions) {
    this.#options = options;
    this.#view = options.view;
  }

  /** The sum of the shares is exactly that of the pieces. */
  async sharesOf(stratum: Stratum): Promise<readonly Share[]> {
    const { cuts, group, pieces } = stratum;
    const bytes = sumOf(pieces, (piece) => piece.bytes);
    const newest = lastMoment(cuts, group);
    const unshared = [{ first: newest, last: newest, bytes }];
    if (newest === 0) return unshared;
    const count = Math.max(SAMPLES_MIN, Math.ceil((SAMPLES * bytes) / this.#options.totalBytes));
    const hits = new Map<number, number>();
    // A span as one number.
    const base = cuts.length + 2;
    for (const [ref, points] of apportion(count, new Map(pieces.map((piece) => [piece.ref, piece.bytes]))))
      for await (const { cut, until } of this.#sample(stratum, ref, points))
        addTo(hits, countUpTo(cuts, cut) * base + lastMoment(cuts, until) + 1, 1);
    if (hits.size === 0) return unshared;
    return [...apportion(bytes, hits)].map(([span, part]) => ({
      first: Math.floor(span / base),
      last: (span % base) - 1,
      bytes: part,
    }));
  }

  /** A segment that compaction has replaced meanwhile gives fewer samples. */
  async *#sample(
    { dataset, group }: Stratum,
    ref: SegmentRef,
    count: number,
  ): AsyncGenerator<{ cut: number; until: number }, void, void> {
    const isLive = group === Infinity;
    if (count === 0 || (isLive && !this.#view.has(ref))) return;
    try {
      for await (const row of this.#rows(dataset, ref, count))
        yield { cut: row.cut, until: isLive ? await this.#replacedAt(row, ref) : group };
    } catch (error) {
      if (!(error instanceof StaleSegmentError)) throw error;
      this.#view = await this.#options.viewAfter(error);
    }
  }

  async *#rows(dataset: bigint, ref: SegmentRef, count: number): AsyncGenerator<Row, void, void> {
    const { segments, pause } = this.#options;
    const reader = await segments.open(ref);
    const blocks = reader.blocksIn(datasetRange(dataset), 0);
    for (const [number, points] of apportion(
      count,
      new Map(blocks.map((block) => [block, reader.blockBytes(block)])),
    )) {
      if (points === 0) continue;
      await pause();
      const rows = (await segments.ofBlock(ref, number)).filter(({ key }) => ownerOf(key) === dataset);
      for (let point = 0; point < points; point += 1) {
        this.#phase = (this.#phase + GOLDEN_RATIO) % 1;
        const row = rowAt(rows, this.#phase);
        if (row !== undefined) yield row;
      }
    }
  }

  /** The cut of the next version of a live row; Infinity if it has none. */
  async #replacedAt({ key }: Row, own: SegmentRef): Promise<number> {
    let since = Infinity;
    for (const ref of this.#view.sourcesFor(key)) {
      if (ref.id === own.id) break;
      const item = await (await this.#options.segments.open(ref)).get(key);
      if (item !== undefined) since = cutsOf(ref, item.seq).since;
    }
    return since;
  }
}

/** The row at a fraction of the bytes. */
function rowAt(rows: readonly Row[], fraction: number): Row | undefined {
  let left = fraction * sumOf(rows, ({ bytes }) => bytes);
  return rows.find(({ bytes }) => (left -= bytes) < 0);
}

/** The last moment that does not have a write of this cut; −1 if all have it. */
function lastMoment(cuts: readonly number[], cut: number): number {
  return cut === Infinity ? cuts.length : countUpTo(cuts, cut) - 1;
}

function countUpTo(cuts: readonly number[], cut: number): number {
  return cuts.findLastIndex((other) => other <= cut) + 1;
}
