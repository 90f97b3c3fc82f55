/*
 * Caches the readers of segments. Second-chance eviction keeps their indexes within the budget, and readers of
 * compacted segments are closed early.
 */
import { type PositionedCursor, SegmentReader, type SegmentRef, isBadRead } from "@holdfast/segment/internal";
import type { KeyRange } from "@holdfast/wire-format";
import type { ReadCacheBudget } from "../caching/read-cache-budget.ts";
import { DamagedSegments, type DamagedSegmentsOptions } from "../damage/damaged-segments.ts";

/** The approximate memory of a reader without its index. */
const READER_BYTES = 1280;

/** Readers of compacted segments are swept when the number of readers has grown by a quarter plus this many. */
const SWEEP_READERS_MIN = 16;

/** The device and the cache budget for reading segments. */
export interface OpenSegmentsOptions extends DamagedSegmentsOptions {
  readonly budget: ReadCacheBudget;
  /** False if the newest manifest does not have this segment. */
  readonly isListed?: (ref: SegmentRef) => boolean;
}

/** Resolves with true if a read has failed with this error because a newer manifest has freed the segment. */
export type IsMerged = (ref: SegmentRef, error: unknown) => Promise<boolean>;

interface Opened {
  readonly reader: SegmentReader;
  isUsed: boolean;
}

/** The open segment readers of one store. */
export class OpenSegments {
  readonly damage: DamagedSegments;
  readonly #options: OpenSegmentsOptions;
  readonly #opened: Map<bigint, Opened> = new Map();
  readonly #opening: Map<bigint, Promise<SegmentReader>> = new Map();
  #sweepAtCount = SWEEP_READERS_MIN;

  constructor(options: OpenSegmentsOptions) {
    this.#options = options;
    this.damage = new DamagedSegments(options);
    options.budget.onIndexesTooLarge = () => this.#makeRoom(0);
    options.budget.onBlocksOutdated = () => this.#sweep();
  }

  /** The reader of a segment if it is open. */
  find({ id }: SegmentRef): SegmentReader | undefined {
    const opened = this.#opened.get(id);
    if (opened !== undefined) opened.isUsed = true;
    return opened?.reader;
  }

  /** Opens a segment that {@link find} does not have. Concurrent calls share one opening. */
  open(ref: SegmentRef, isMerged?: IsMerged): Promise<SegmentReader> {
    return this.#opening.getOrInsertComputed(ref.id, () =>
      this.#open(ref, isMerged).finally(() => this.#opening.delete(ref.id)),
    );
  }

  /** A cursor over the rows of a range that skips damaged blocks. It is used to assess damage in another segment. */
  async readableRows(ref: SegmentRef, range: KeyRange): Promise<PositionedCursor> {
    const reader = this.find(ref) ?? (await this.open(ref));
    return reader.cursor(range, false, (_, error) =>
      isBadRead(error) ? Promise.resolve(undefined) : Promise.reject(error),
    );
  }

  /** Closes the reader of a segment, if there is one. Reads that already use it can continue. */
  close(id: bigint): void {
    const reader = this.#opened.get(id)?.reader;
    if (reader === undefined) return;
    reader.close();
    this.#opened.delete(id);
    this.#options.budget.addIndexBytes(-sizeOf(reader));
  }

  closeAll(): void {
    for (const id of this.#opened.keys()) this.close(id);
  }

  async #open(ref: SegmentRef, isMerged: IsMerged | undefined): Promise<SegmentReader> {
    const { device, fsid, budget } = this.#options;
    const reader = await SegmentReader.open(device, fsid, ref, budget.blocks).catch(
      async (error: unknown) => {
        if (await isMerged?.(ref, error)) throw error;
        return await this.damage.rebuilt(ref, error);
      },
    );
    if (this.#opened.size >= this.#sweepAtCount) this.#sweep();
    this.#makeRoom(sizeOf(reader));
    this.#opened.set(ref.id, { reader, isUsed: false });
    budget.addIndexBytes(sizeOf(reader));
    return reader;
  }

  #sweep(): void {
    for (const [id, { reader }] of this.#opened)
      if (this.#options.isListed?.(reader.ref) === false) this.close(id);
    this.#sweepAtCount = 1.25 * this.#opened.size + SWEEP_READERS_MIN;
  }

  #makeRoom(sizeBytes: number): void {
    const { budget } = this.#options;
    for (const [id, oldest] of this.#opened) {
      if (budget.indexBytes + sizeBytes <= budget.indexBytesMax) return;
      if (oldest.isUsed) {
        oldest.isUsed = false;
        this.#opened.delete(id);
        this.#opened.set(id, oldest);
      } else this.close(id);
    }
  }
}

function sizeOf(reader: SegmentReader): number {
  return reader.residentBytes + READER_BYTES;
}
