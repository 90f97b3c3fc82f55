/*
 * Divides the bytes of a dataset by the span of snapshots that can see them (spans.ts). A write does not read the version that it
 * replaces, so counters cannot track these spans. Where the manifest does not determine them, rows are read: all rows within a budget,
 * otherwise an evenly spaced sample.
 */
import type { ManifestView } from "@holdfast/compaction";
import { BLOCK_BYTES, KIB } from "@holdfast/environment/internal";
import { datasetRange } from "@holdfast/item-store";
import { type SegmentRef, StaleSegmentError } from "@holdfast/segment";
import { addTo, apportion, sumOf } from "./apportion.ts";
import { ownerOf } from "./segment-owners.ts";
import type { Row, SegmentRows } from "./segment-rows.ts";
import { commonSpan, lastMoment, type Span, spanOf } from "./spans.ts";

/** The bytes that one dataset has in a segment. */
export interface Piece {
  readonly ref: SegmentRef;
  readonly bytes: number;
}

/** The live segments of a dataset, or the group of segments that were set aside for one of its snapshots. */
export interface Stratum {
  readonly dataset: bigint;
  /** The cuts of the dataset's snapshots, in ascending order. */
  readonly cuts: readonly number[];
  /** The cut of the snapshot for which these segments were set aside; Infinity for the live segments. */
  readonly group: number;
  readonly pieces: readonly Piece[];
  /**
   * If true, a replaced row that is newer than all snapshots counts as visible nowhere. Otherwise it counts for the
   * present state.
   */
  readonly findsReplaced?: boolean;
}

/** The bytes that exactly one range of a dataset's states (its snapshots, and then the present) can see. */
export interface Share extends Span {
  readonly bytes: number;
}

/**
 * The bytes of a set of segments, divided by which snapshots can see them. The shares add up exactly to the dataset's
 * bytes in these segments, also in an estimate.
 */
export interface Division {
  readonly shares: readonly Share[];
  readonly isEstimate: boolean;
}

/** Options of {@link Divider}. */
export interface DividerOptions {
  /** If true, all rows are read, regardless of the budget. */
  readonly isExact: boolean;
  readonly view: ManifestView;
  readonly segments: SegmentRows;
  /**
   * The total bytes of all segments that may be sampled. Each set of segments gets samples in proportion to its part of
   * them.
   */
  readonly totalBytes: number;
  readonly pause: () => Promise<void>;
  /**
   * Called after a segment could not be read because its blocks were reused. Returns the current manifest, or throws
   * `error` if that still lists the segment.
   */
  readonly viewAfter: (error: StaleSegmentError) => Promise<ManifestView>;
}

/**
 * How much one report of space usage reads before it samples instead, as the number of rows plus their KiB. This takes
 * some tenths of a second.
 */
const BUDGET = 65_536;

/**
 * A set of segments whose rows plus KiB are at most this many is read in full even beyond the budget, since sampling
 * would cost as much.
 */
const NEGLIGIBLE_COST = 256;

/**
 * The base for packing a range of snapshot indexes (first, last) into one number. It exceeds the number of a dataset's
 * snapshots plus its present state.
 */
const SPAN_BASE = 1 << 15;

/**
 * The rows that one report of space usage samples. The standard error of a share is then at most 1.6 % of the sampled
 * bytes.
 */
const SAMPLES = 1024;

/** The fewest rows that are sampled from one set of segments (a stratum), however small it is. */
const SAMPLES_MIN = 32;

/** Multiples of this ratio spread evenly, so samples do not align with any periodic pattern of keys. */
const GOLDEN_RATIO = (Math.sqrt(5) - 1) / 2;

/** Bytes or sample hits, by the range of snapshots that can see them. The range is packed into one number. */
type Weights = Map<number, number>;

/** Divides the bytes of datasets by which snapshots can see them, for one report of space usage. */
export class Divider {
  readonly #options: DividerOptions;
  #view: ManifestView;
  #budget: number;
  #phase = 0;

  constructor(options: DividerOptions) {
    this.#options = options;
    this.#view = options.view;
    this.#budget = options.isExact ? Infinity : BUDGET;
  }

  async divide(stratum: Stratum): Promise<Division> {
    const bytes: Weights = new Map();
    const mixed: Piece[] = [];
    for (const piece of stratum.pieces) {
      const span = commonSpan({ ...stratum, ref: piece.ref, view: this.#options.view });
      if (span === undefined) mixed.push(piece);
      else addTo(bytes, pack(span), piece.bytes);
    }
    const cost = sumOf(mixed, costOf);
    const isCounted = cost <= Math.max(NEGLIGIBLE_COST, this.#budget);
    if (isCounted) this.#budget -= cost;
    const rest = isCounted ? await this.#count({ ...stratum, pieces: mixed }, bytes) : mixed;
    if (rest.length > 0) {
      const hits = await this.#sample({ ...stratum, pieces: mixed });
      addAll(bytes, apportion(sizeInBytes(rest), hits));
    }
    return {
      shares: Array.from(bytes, ([span, part]) => ({ ...unpack(span), bytes: part })),
      isEstimate: rest.length > 0,
    };
  }

  /**
   * Reads all rows of a set of segments, and adds their sizes to `bytes`, by the range of snapshots that can see them.
   * Returns the segments that compaction replaced before they were read.
   */
  async #count(stratum: Stratum, bytes: Weights): Promise<readonly Piece[]> {
    const lost: Piece[] = [];
    for (const piece of stratum.pieces) {
      const weights = await this.#weigh(stratum, piece.ref, "all");
      if (weights.size === 0) lost.push(piece);
      else addAll(bytes, apportion(piece.bytes, weights));
    }
    return lost;
  }

  async #sample(stratum: Stratum): Promise<Weights> {
    const { cuts, group, pieces } = stratum;
    const count = Math.max(
      SAMPLES_MIN,
      Math.ceil((SAMPLES * sizeInBytes(pieces)) / this.#options.totalBytes),
    );
    const hits: Weights = new Map();
    for (const [ref, points] of apportion(count, new Map(pieces.map((piece) => [piece.ref, piece.bytes]))))
      if (points > 0) addAll(hits, await this.#weigh(stratum, ref, points));
    const newest = lastMoment(cuts, group);
    return hits.size > 0 ? hits : hits.set(pack({ first: newest, last: newest }), 1);
  }

  /**
   * Measures how much of one segment each range of snapshots can see: in bytes if all rows are read, or in sampled
   * rows. Empty if the segment has left the manifest.
   */
  async #weigh(stratum: Stratum, ref: SegmentRef, count: number | "all"): Promise<Weights> {
    const { segments, viewAfter } = this.#options;
    while (this.#view.has(ref)) {
      const place = { ...stratum, ref, view: this.#view };
      const weights: Weights = new Map();
      try {
        for await (const rows of this.#rows(stratum.dataset, ref, count))
          for (const row of rows)
            addTo(weights, pack(await spanOf(row, place, segments)), count === "all" ? row.bytes : 1);
        return weights;
      } catch (error) {
        if (!(error instanceof StaleSegmentError)) throw error;
        this.#view = await viewAfter(error);
      }
    }
    return new Map();
  }

  async *#rows(
    dataset: bigint,
    ref: SegmentRef,
    count: number | "all",
  ): AsyncGenerator<readonly Row[], void, void> {
    const { segments, pause } = this.#options;
    const reader = await segments.open(ref);
    const sizes = new Map(
      reader.blocksIn(datasetRange(dataset), 0).map((block) => [block, reader.blockBytes(block)]),
    );
    const last = [...sizes.keys()].at(-1);
    for (const [number, points] of count === "all" ? sizes : apportion(count, sizes)) {
      if (points === 0) continue;
      await pause();
      const rows = (await segments.ofBlock(ref, number, count === "all" ? last : number)).filter(
        ({ key }) => ownerOf(key) === dataset,
      );
      yield count === "all" ? rows : Array.from({ length: points }).flatMap(() => this.#pick(rows) ?? []);
    }
  }

  #pick(rows: readonly Row[]): Row | undefined {
    this.#phase = (this.#phase + GOLDEN_RATIO) % 1;
    let left = this.#phase * sizeInBytes(rows);
    return rows.find(({ bytes }) => (left -= bytes) < 0);
  }
}

function costOf({ ref, bytes }: Piece): number {
  return (ref.itemCount * bytes) / (ref.extent.lengthBlocks * BLOCK_BYTES) + bytes / KIB;
}

function sizeInBytes(parts: readonly { readonly bytes: number }[]): number {
  return sumOf(parts, ({ bytes }) => bytes);
}

function addAll(weights: Weights, more: ReadonlyMap<number, number>): void {
  for (const [span, amount] of more) addTo(weights, span, amount);
}

function pack({ first, last }: Span): number {
  return first * SPAN_BASE + last + 1;
}

function unpack(span: number): Span {
  return { first: Math.floor(span / SPAN_BASE), last: (span % SPAN_BASE) - 1 };
}
