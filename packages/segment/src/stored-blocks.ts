/*
 * The data blocks of one segment, from the nearest place that has them: the block cache, the host's page cache, the device.
 *
 * Every block is verified against the index, wherever it comes from. That is why the page cache may be used although it can be out of
 * date: what fails there is read again from the device, and only the device's answer can make a segment stale.
 */
import { BLOCK_BYTES, type BlockDevice, blockOffset, invariant } from "@holdfast/environment";
import type { FrameSpace } from "@holdfast/wire-format";
import { frameSpace } from "@holdfast/wire-format/stable";
import { type BlockCache, type CachedBlock, LONG_BLOCK_BYTES } from "./block-cache.ts";
import { type DataBlock, openDataBlock } from "./data-block.ts";
import { StaleSegmentError } from "./errors.ts";
import type { SegmentRef } from "./format.ts";
import type { SegmentIndex } from "./segment-index.ts";

/** The longest synchronous read from the page cache. A longer one is not worthwhile. */
export const SCRATCH_BYTES_MAX = 65_536;

/** Data blocks `from` … `to` as they were read, not verified yet. */
export interface BlockRun {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

/** Memory for one block at a time. */
export class Scratch {
  #space: FrameSpace = NO_SPACE;

  /** Returns scratch memory of `sizeBytes`. It reuses the memory of the last call if that is long enough. */
  take(sizeBytes: number): FrameSpace {
    const { bytes, buffer } = this.#space;
    if (bytes.length !== sizeBytes)
      this.#space = frameSpace(
        buffer.byteLength < sizeBytes ? new Uint8Array(sizeBytes) : new Uint8Array(buffer, 0, sizeBytes),
      );
    return this.#space;
  }
}

const NO_BYTES = new Uint8Array(0);
const NO_SPACE = frameSpace(NO_BYTES);

/** Reads and verifies the data blocks of one segment, from the block cache, the page cache or the device. */
export class StoredBlocks {
  readonly #device: BlockDevice;
  readonly #ref: SegmentRef;
  readonly #index: SegmentIndex;
  readonly #cache: BlockCache;
  readonly #offsetBytes: bigint;
  readonly #cached: Map<number, CachedBlock> = new Map();
  readonly #loading: Map<number, Promise<DataBlock>> = new Map();
  #isClosed = false;

  constructor(device: BlockDevice, ref: SegmentRef, index: SegmentIndex, cache: BlockCache) {
    this.#device = device;
    this.#ref = ref;
    this.#index = index;
    this.#cache = cache;
    this.#offsetBytes = blockOffset(ref.extent.start);
    // The page cache may still hold another segment that used these blocks before, so its pages are dropped.
    device.pageCache?.forget(this.#offsetBytes, ref.extent.lengthBlocks * BLOCK_BYTES);
  }

  /** Bytes of blocks `from` … `to`. */
  sizeOf(from: number, to: number = from): number {
    return this.#index.startOf(to + 1) - this.#index.startOf(from);
  }

  /** A block if the block cache has it. */
  cached(number: number): DataBlock | undefined {
    const entry = this.#cached.get(number);
    if (entry === undefined) return undefined;
    entry.isUsed = true;
    return entry.block;
  }

  /**
   * Reads a block if the page cache has it; the result is valid until `scratch` is used again. A block that enters the
   * block cache gets memory of its own.
   */
  tryRead(number: number, scratch: Scratch): DataBlock | undefined {
    const isKept = this.#cache.admits(this.sizeOf(number));
    const block = this.tryReadOnce(number, isKept ? new Scratch() : scratch);
    if (block !== undefined && isKept) this.keep(number, block);
    return block;
  }

  /** Like `tryRead`, but the block is never put into the block cache. */
  tryReadOnce(number: number, scratch: Scratch): DataBlock | undefined {
    const space = this.#tryFetch(number, number, scratch);
    return space && this.#verified(number, space);
  }

  /** Reads blocks `from` … `to` if the page cache has them; the result is valid until `scratch` is used again. */
  tryReadRun(from: number, to: number, scratch: Scratch): BlockRun | undefined {
    const space = this.#tryFetch(from, to, scratch);
    return space && { from, to, bytes: space.bytes };
  }

  /** Reads one block into the block cache; one read for all who ask at once. */
  load(number: number): Promise<DataBlock> {
    return this.#loading.getOrInsertComputed(number, () =>
      this.#load(number).finally(() => this.#loading.delete(number)),
    );
  }

  /** Reads blocks `from` … `to` by one request, through the page cache if there is one. */
  async readRun(from: number, to: number): Promise<BlockRun> {
    const bytes = new Uint8Array(this.sizeOf(from, to));
    await (this.#device.pageCache ?? this.#device).read(this.#offsetOf(from), bytes);
    return { from, to, bytes };
  }

  /** One block of a run; undefined if it is not what was written. */
  blockIn({ from, bytes }: BlockRun, number: number): DataBlock | undefined {
    const start = this.sizeOf(from, number - 1);
    return this.#verified(number, frameSpace(bytes.subarray(start, start + this.sizeOf(number))));
  }

  /**
   * Reads and verifies blocks `from` … `to` past all caches, into the front of `buffer` if they fit.
   *
   * @throws {@link StaleSegmentError} when one of them is not what was written.
   */
  async readFromDevice(
    from: number,
    to: number,
    buffer: Uint8Array = NO_BYTES,
  ): Promise<readonly DataBlock[]> {
    const sizeBytes = this.sizeOf(from, to);
    const bytes = buffer.length >= sizeBytes ? buffer.subarray(0, sizeBytes) : new Uint8Array(sizeBytes);
    await this.#device.read(this.#offsetOf(from), bytes);
    const run = { from, to, bytes };
    const blocks: DataBlock[] = [];
    for (let number = from; number <= to; number += 1) {
      const block = this.blockIn(run, number);
      if (block === undefined) throw this.#stale(number);
      blocks.push(block);
    }
    return blocks;
  }

  /** Puts a verified block that has memory of its own into the block cache. */
  keep(number: number, block: DataBlock): void {
    if (this.#isClosed || this.#cached.has(number)) return;
    block.isLasting = true;
    const entry: CachedBlock = { block, isUsed: false, evicted: () => void this.#cached.delete(number) };
    if (this.#cache.insert(entry)) this.#cached.set(number, entry);
  }

  /** Keeps a copy of a block that was cheap to get, if the block cache admits it. */
  offer(number: number, block: DataBlock): void {
    if (this.#cache.admits(this.sizeOf(number))) this.keep(number, block.copy());
  }

  /** Keeps copies of the blocks of a run, as far as they displace nothing: each would otherwise cost a read of its own. */
  keepWhileRoom(run: BlockRun): void {
    for (let number = run.from; number <= run.to && this.#cache.hasRoom(this.sizeOf(number)); number += 1) {
      const block = this.#cached.has(number) ? undefined : this.blockIn(run, number);
      if (block !== undefined) this.keep(number, block.copy());
    }
  }

  /** Removes this segment's blocks from the block cache, and caches no more. */
  close(): void {
    this.#isClosed = true;
    for (const entry of this.#cached.values()) this.#cache.remove(entry);
    this.#cached.clear();
  }

  async #load(number: number): Promise<DataBlock> {
    const near = this.#device.pageCache && this.blockIn(await this.readRun(number, number), number);
    const block = near ?? (await this.readFromDevice(number, number))[0];
    invariant(block !== undefined, "a read gives the block that was asked for");
    const sizeBytes = this.sizeOf(number);
    if (near === undefined || sizeBytes < LONG_BLOCK_BYTES || this.#cache.admits(sizeBytes))
      this.keep(number, block);
    return block;
  }

  #tryFetch(from: number, to: number, scratch: Scratch): FrameSpace | undefined {
    const { pageCache } = this.#device;
    const sizeBytes = this.sizeOf(from, to);
    if (pageCache === undefined || sizeBytes > SCRATCH_BYTES_MAX) return undefined;
    const space = scratch.take(sizeBytes);
    return pageCache.tryRead(this.#offsetOf(from), space.bytes) ? space : undefined;
  }

  #offsetOf(number: number): bigint {
    return this.#offsetBytes + BigInt(this.#index.startOf(number));
  }

  #verified(number: number, space: FrameSpace): DataBlock | undefined {
    return this.#index.isWhole(number, space) ? openDataBlock(space.view, this.#ref.id, number) : undefined;
  }

  #stale(number: number): StaleSegmentError {
    const { id } = this.#ref;
    return new StaleSegmentError(`data block ${number} of segment ${id} is not what was written`, {
      segment: id,
      block: this.#offsetOf(number) / BigInt(BLOCK_BYTES),
    });
  }
}
