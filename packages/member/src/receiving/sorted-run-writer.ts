/*
 * Writes items with rising keys into the segments of a run, and stages them.
 *
 * A segment is staged only when it is durable and all segments before it are staged (I1). So the staged segments are always a gapless
 * prefix of the run. Full segments are finished in the background while the next one fills.
 */
import type { Extent } from "@holdfast/alloc-extent";
import { BLOCK_BYTES, type BlockDevice, invariant } from "@holdfast/environment";
import { type SegmentRef, SegmentWriter, leastSegmentBlocks } from "@holdfast/segment";
import type { Key } from "@holdfast/wire-format";
import type { SortedRunBlocks } from "./sorted-run-blocks.ts";

/** Segments in memory, of at most 4 MiB each. */
const BUFFERS_MAX = 4;

/** Options of {@link SortedRunWriter}. */
export interface SortedRunWriterOptions {
  readonly device: BlockDevice;
  readonly fsid: bigint;
  readonly rid: bigint;
  readonly blocks: SortedRunBlocks;
  readonly segmentsPerStage: number;
  readonly term: () => bigint;
  readonly nextSegmentId: () => bigint;
  /** Hands segments over to the server. If it rejects, their blocks stay with this member. */
  readonly stage: (segments: readonly SegmentRef[]) => Promise<void>;
}

interface OpenSegment {
  readonly writer: SegmentWriter;
  readonly extent: Extent;
  readonly buffer: Uint8Array;
}

/** The writer of one run. Calls must not overlap. */
export class SortedRunWriter {
  readonly #options: SortedRunWriterOptions;
  /** The buffers of full segments, oldest first. Each resolves after those before it, and none rejects. */
  readonly #finishing: Promise<Uint8Array>[] = [];
  readonly #unstaged: SegmentRef[] = [];
  #open: OpenSegment | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(options: SortedRunWriterOptions) {
    this.#options = options;
  }

  /** True once a segment could not be written or staged. */
  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  /** Copies an item, or a deletion. False if it needs {@link addToNext}. */
  add(key: Key, value: Uint8Array | undefined): boolean {
    return this.#open?.writer.add(key, 0n, value) ?? false;
  }

  /** Begins a segment with this item. */
  async addToNext(key: Key, value: Uint8Array | undefined): Promise<void> {
    const { device, fsid, rid, blocks, term, nextSegmentId } = this.#options;
    this.#finishOpen();
    const used = this.#finishing.length === BUFFERS_MAX ? await this.#finishing.shift() : undefined;
    this.#check();
    const extent = await blocks.take(leastSegmentBlocks(key.length + (value?.length ?? 0)));
    const sizeBytes = extent.lengthBlocks * BLOCK_BYTES;
    const buffer = used !== undefined && used.length >= sizeBytes ? used : new Uint8Array(sizeBytes);
    const identity = { fsid, writer: rid, term: term(), id: nextSegmentId(), level: 0 };
    this.#open = { writer: new SegmentWriter({ ...identity, device, extent, buffer }), extent, buffer };
    const isAdded = this.add(key, value);
    invariant(isAdded, "the first item fits its segment");
  }

  /** Resolves when all items are staged. */
  async flush(): Promise<void> {
    this.#finishOpen();
    await Promise.all(this.#finishing.splice(0));
    await this.#stage();
    this.#check();
  }

  /** Gives up the items that are not staged, and returns the blocks of this writer. */
  async release(): Promise<void> {
    const { blocks } = this.#options;
    const open = this.#open;
    this.#open = undefined;
    await Promise.all([open?.writer.abandon(), ...this.#finishing.splice(0)]);
    blocks.put(open?.extent);
    for (const { extent } of this.#unstaged.splice(0)) blocks.put(extent);
    await blocks.release();
  }

  #finishOpen(): void {
    if (this.#open !== undefined) this.#finishing.push(this.#finish(this.#open, this.#finishing.at(-1)));
    this.#open = undefined;
  }

  async #finish(
    { writer, extent, buffer }: OpenSegment,
    previous: Promise<unknown> | undefined,
  ): Promise<Uint8Array> {
    const { blocks, segmentsPerStage } = this.#options;
    const [finished] = await Promise.allSettled([writer.finish(), previous]);
    if (finished.status === "rejected") {
      this.#failure ??= { error: finished.reason };
      blocks.put(extent);
    } else {
      blocks.put(writer.unused);
      if (this.#unstaged.push(finished.value) >= segmentsPerStage) await this.#stage();
    }
    return buffer;
  }

  async #stage(): Promise<void> {
    if (this.#failure !== undefined || this.#unstaged.length === 0) return;
    try {
      await this.#options.stage(this.#unstaged);
      this.#unstaged.length = 0;
    } catch (error) {
      this.#failure = { error };
    }
  }

  #check(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }
}
