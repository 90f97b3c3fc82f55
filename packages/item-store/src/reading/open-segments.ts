/*
 * The readers of the segments in use. Their indexes stay within the budget, by second chance; those of merged segments leave early.
 */
import { type PositionedCursor, SegmentReader, type SegmentRef, isBadRead } from "@holdfast/segment/internal";
import type { KeyRange } from "@holdfast/wire-format";
import type { CacheBudget } from "../caching/cache-budget.ts";
import { DamagedSegments, type DamagedSegmentsOptions } from "../damage/damaged-segments.ts";

/** Memory of a reader's objects, about. */
const READER_BYTES = 1280;

/** Merged segments are looked for when the readers have grown by a quarter and this many. */
const SWEEP_READERS_MIN = 16;

/** Where segments are read. */
export interface OpenSegmentsOptions extends DamagedSegmentsOptions {
  readonly budget: CacheBudget;
  /** False if the newest manifest does not have this segment. */
  readonly isListed?: (ref: SegmentRef) => boolean;
}

/** Resolves with true if a read has failed with this error because a newer manifest has freed the segment. */
export type IsMerged = (ref: SegmentRef, error: unknown) => Promise<boolean>;

interface Opened {
  readonly reader: SegmentReader;
  isUsed: boolean;
}

/** The readers. */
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
  }

  /** The reader of a segment if it is open. */
  find({ id }: SegmentRef): SegmentReader | undefined {
    const opened = this.#opened.get(id);
    if (opened !== undefined) opened.isUsed = true;
    return opened?.reader;
  }

  /** Opens a segment that {@link find} does not have; once for all who ask at the same time. */
  open(ref: SegmentRef, isMerged?: IsMerged): Promise<SegmentReader> {
    const opening =
      this.#opening.get(ref.id) ?? this.#open(ref, isMerged).finally(() => this.#opening.delete(ref.id));
    this.#opening.set(ref.id, opening);
    return opening;
  }

  /** The rows of a range that can be read, for a witness of damage. */
  async readableRows(ref: SegmentRef, range: KeyRange): Promise<PositionedCursor> {
    const reader = this.find(ref) ?? (await this.open(ref));
    return reader.cursor(range, false, (_, error) =>
      isBadRead(error) ? Promise.resolve(undefined) : Promise.reject(error),
    );
  }

  /** Closes the reader of a segment, if there is one. Those who use it can go on. */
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
