/*
 * How walks get their data blocks: several by one read.
 */
import type { DataBlock } from "./data-block.ts";
import { borrowBuffer, powerOfTwoFor, returnBuffer } from "./spare-buffers.ts";
import { type BlockRun, Scratch, SCRATCH_BYTES_MAX, type StoredBlocks } from "./stored-blocks.ts";

/** The first read of a walk: a hundred small items, wherever in a block they begin. */
const FIRST_READ_BYTES = 20_480;

/** The factor by which each read-ahead of a cursor is longer than the one before. */
const GROWTH = 4;

/** Bytes that one read of a long walk fetches at most. */
const READ_AHEAD_BYTES = 262_144;

/** Bytes that one read of a merge fetches at most. */
const STREAM_READ_BYTES = 524_288;

/** The blocks from the page cache that a passing walk puts into the block cache, so that a short one soon needs no read. */
const PASSING_KEPT_BLOCKS = 2;

/** Where a cursor gets its data blocks from. A block is valid until the next is asked for. */
export interface BlockSource {
  /** For a forward walk that leaves blocks out: the first one from `number` on that it reads, if any. */
  firstFrom?(number: number): number | undefined;
  /** Returns the data block if it is available without waiting for I/O. `limit` is as for `load`. */
  peek(number: number, limit: number): DataBlock | undefined;
  /** Fetches the block; the next ones to `limit` in the direction of the walk may be fetched with it. */
  load(number: number, limit: number): Promise<DataBlock>;
  /** The walk is over, and needs no block any more. */
  end?(): void;
}

/**
 * Reads blocks through the caches. The reads get longer as the walk goes on. Once they have their greatest length, the
 * next read is prefetched while the last one is consumed.
 */
export class CachedBlocks implements BlockSource {
  readonly #blocks: StoredBlocks;
  readonly #scratch: Scratch = new Scratch();
  #aheadBytes = FIRST_READ_BYTES;
  #readCount = 0;
  /** The data blocks that the last read fetched. Each is verified when the cursor reaches it. */
  #run: BlockRun | undefined;
  #next: Promise<BlockRun | undefined> | undefined;
  #keptLeft: number;
  /** The blocks that a passing walk has in its scratch memory. */
  #passed: BlockRun | undefined;

  /** @param isPassing - See `BlockWalk`. */
  constructor(blocks: StoredBlocks, isPassing: boolean = false) {
    this.#blocks = blocks;
    this.#keptLeft = isPassing ? PASSING_KEPT_BLOCKS : Infinity;
  }

  peek(number: number, limit: number): DataBlock | undefined {
    const block = this.#blocks.cached(number) ?? (this.#run && this.#fromRun(number));
    if (block !== undefined || this.#next !== undefined) return block;
    if (this.#keptLeft === 0) return this.#pass(number, limit);
    this.#keptLeft -= 1;
    return this.#blocks.tryRead(number, this.#scratch);
  }

  async load(number: number, limit: number): Promise<DataBlock> {
    if (!holds(this.#run, number)) {
      const isLong = this.#aheadBytes === READ_AHEAD_BYTES;
      const ahead = await this.#next;
      const run = holds(ahead, number) ? ahead : await this.#read(number, limit);
      const hasMore = limit < run.from || limit > run.to;
      this.#run = run;
      if (this.#readCount === 1) this.#blocks.keepWhileRoom(run);
      // A failed prefetch is ignored. If the walk reaches its blocks, the read is repeated and reports the error.
      this.#next =
        isLong && hasMore
          ? this.#read(limit < number ? run.from - 1 : run.to + 1, limit).catch(() => undefined)
          : undefined;
    }
    return this.#blocks.cached(number) ?? this.#fromRun(number) ?? (await this.#blocks.load(number));
  }

  /** Reads several blocks from the page cache at once, since the calls would cost more than the rows. */
  #pass(number: number, limit: number): DataBlock | undefined {
    if (!holds(this.#passed, number)) {
      const last = lastWithin(this.#blocks, { number, limit }, SCRATCH_BYTES_MAX);
      this.#passed = this.#blocks.tryReadRun(Math.min(number, last), Math.max(number, last), this.#scratch);
    }
    return this.#passed && this.#blocks.blockIn(this.#passed, number);
  }

  #read(number: number, limit: number): Promise<BlockRun> {
    const last = lastWithin(this.#blocks, { number, limit }, this.#aheadBytes);
    this.#aheadBytes = Math.min(GROWTH * this.#aheadBytes, READ_AHEAD_BYTES);
    this.#readCount += 1;
    return this.#blocks.readRun(Math.min(number, last), Math.max(number, last));
  }

  #fromRun(number: number): DataBlock | undefined {
    const block = holds(this.#run, number) ? this.#blocks.blockIn(this.#run, number) : undefined;
    if (block === undefined) return undefined;
    // The blocks of the first read are cached, because a short range is as likely to be read again as a key. Later ones
    // are only offered, so that a long walk does not empty the cache.
    if (this.#readCount === 1) this.#blocks.keep(number, block.copy());
    else this.#blocks.offer(number, block);
    return block;
  }
}

/** Reads blocks forward, bypassing the caches, by large reads into one reused buffer. */
export class StreamedBlocks implements BlockSource {
  readonly #blocks: StoredBlocks;
  #buffer: Uint8Array | undefined;
  #from = 0;
  #read: readonly DataBlock[] = [];
  readonly #fixedCut: number | undefined;

  /** @param fixedCut - If given, this cut (snapshot epoch) is written into each row that is read. */
  constructor(blocks: StoredBlocks, fixedCut?: number) {
    this.#fixedCut = fixedCut;
    this.#blocks = blocks;
  }

  peek(number: number): DataBlock | undefined {
    return this.#read[number - this.#from];
  }

  async load(number: number, limit: number): Promise<DataBlock> {
    const to = lastWithin(this.#blocks, { number, limit }, STREAM_READ_BYTES);
    const sizeBytes = this.#blocks.sizeOf(number, to);
    if (this.#buffer !== undefined && this.#buffer.length < sizeBytes) this.end();
    const bytes = (this.#buffer ??= borrowBuffer(powerOfTwoFor(sizeBytes)));
    // The blocks of the previous read are forgotten first, because this read overwrites their buffer even if it fails.
    this.#read = [];
    this.#read = await this.#blocks.readFromDevice(number, to, bytes);
    if (this.#fixedCut !== undefined) for (const block of this.#read) block.stamp(this.#fixedCut);
    this.#from = number;
    return this.#read[0] as DataBlock;
  }

  end(): void {
    if (this.#buffer !== undefined) returnBuffer(this.#buffer);
    this.#buffer = undefined;
    this.#read = [];
  }
}

function holds(run: BlockRun | undefined, number: number): run is BlockRun {
  return run !== undefined && run.from <= number && number <= run.to;
}

/** The farthest block from `number` towards `limit` that a read of `bytesMax` reaches; `number` at least. */
function lastWithin(
  blocks: StoredBlocks,
  { number, limit }: { readonly number: number; readonly limit: number },
  bytesMax: number,
): number {
  const step = Math.sign(limit - number);
  let last = number;
  for (let sizeBytes = blocks.sizeOf(number); last !== limit; last += step) {
    sizeBytes += blocks.sizeOf(last + step);
    if (sizeBytes > bytesMax) break;
  }
  return last;
}
