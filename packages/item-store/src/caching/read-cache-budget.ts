/*
 * Divides the memory that a store may spend on reading between indexes, data blocks and items.
 *
 * Indexes with their filters come first: about 2 bytes for each item save a read in every lookup. Blocks and items share the rest, as
 * far as the size of the data justifies it.
 */
import { BLOCK_BYTES, type Cancel, MIB } from "@holdfast/environment/internal";
import { BLOCK_CACHE_BYTES, BlockCache } from "@holdfast/segment";
import type { ReadCachePool, ReadCacheShare } from "./read-cache-pool.ts";
import { READ_CACHE_BYTES_MAX, ReadCache } from "./read-cache.ts";

/** Without `cacheBytes`, the cache has room for the indexes of this many full segments of small items. */
export const OPEN_SEGMENTS_MAX = 512;

const FULL_INDEX_BYTES = 65_536;

/** The share of a store's cache budget that the indexes of segments may take. */
const INDEX_SHARE = 7 / 8;

/** The smallest limit for items, and for blocks, while {@link ReadCacheBudget.hold} keeps the caches from growing. */
const HELD_BYTES_MIN = 8 * MIB;

/** The cached blocks of a manifest's segments, with their bookkeeping, take less than this multiple of their stored bytes. */
const BLOCK_BYTES_PER_STORED_BYTE = 1.25;

const SMALL_VOLUME_BLOCKS_MAX = (64 * MIB) / BLOCK_BYTES;

/** True if the volume is small enough for the cache to hold a large part of its items. */
export function isSmallVolume({ blocks = 0 }: { readonly blocks?: number | undefined }): boolean {
  return blocks <= SMALL_VOLUME_BLOCKS_MAX;
}

/** The limits of a store's caches. */
export interface ReadCacheLimits {
  /** The total bytes of cached items, data blocks, indexes and filters; at least 1 MiB. If omitted, each has its own limit. */
  readonly cacheBytes?: number | undefined;
  /** The maximum bytes of cached clean items. Without `cacheBytes`, the default is {@link READ_CACHE_BYTES_MAX}. */
  readonly readCacheBytesMax?: number | undefined;
  /** The maximum bytes of cached segment blocks. Without `cacheBytes`, the default is 64 MiB. */
  readonly blockCacheBytesMax?: number | undefined;
  /**
   * The bytes of the JavaScript heap that a cache of items may spend on text keys, which make lookups faster. The
   * default is 1 MiB.
   */
  readonly textHeapBytesMax?: number | undefined;
  /** A budget that this store shares with others. It replaces `cacheBytes` and `textHeapBytesMax`. */
  readonly cachePool?: ReadCachePool | undefined;
}

/** The caches of one store. */
export class ReadCacheBudget {
  readonly items: ReadCache;
  readonly blocks: BlockCache;
  /** Returns this store's share to the pool, if it uses one. */
  readonly close: Cancel;
  /** Called when the limit of the indexes has fallen below their current size. */
  onIndexesTooLarge: (() => void) | undefined;
  /** Called when the cached blocks exceed the data, so that some are of segments that a merge has replaced. */
  onBlocksOutdated: (() => void) | undefined;
  #totalBytes: number;
  #storedBytes = Infinity;
  readonly #itemBytesMax: number;
  readonly #blockBytesMax: number;
  #textHeapBytesMax: number | undefined;
  #indexBytes = 0;
  readonly #holds: Set<Readonly<Record<"itemBytes" | "blockBytes", number>>> = new Set();
  #lent: ReadCache | undefined;

  constructor(limits: ReadCacheLimits = {}) {
    const { readCacheBytesMax, blockCacheBytesMax, cachePool } = limits;
    const { cacheBytes, textHeapBytesMax } = cachePool?.total ?? limits;
    this.#textHeapBytesMax = textHeapBytesMax;
    this.#totalBytes = cacheBytes ?? Infinity;
    this.#itemBytesMax = readCacheBytesMax ?? (cacheBytes === undefined ? READ_CACHE_BYTES_MAX : Infinity);
    this.#blockBytesMax = blockCacheBytesMax ?? (cacheBytes === undefined ? BLOCK_CACHE_BYTES : Infinity);
    this.items = new ReadCache(this.#itemBytesMax, this.#textHeapBytesMax);
    this.blocks = new BlockCache(this.#blockBytesMax);
    this.addIndexBytes(0);
    this.close = cachePool?.enter(this) ?? (() => {});
  }

  get indexBytesMax(): number {
    return this.#totalBytes === Infinity
      ? OPEN_SEGMENTS_MAX * FULL_INDEX_BYTES
      : this.#totalBytes * INDEX_SHARE;
  }

  /** Bytes of the JavaScript heap that text keys take now. */
  get textHeapBytes(): number {
    return this.items.textHeapBytes;
  }

  /** The number of item lookups so far. */
  get findsTotal(): number {
    return this.items.findsTotal + (this.#lent?.findsTotal ?? 0);
  }

  /** Sets new limits, and evicts any excess. */
  resize({ cacheBytes, textHeapBytesMax }: ReadCacheShare): void {
    this.#totalBytes = cacheBytes;
    this.#textHeapBytesMax = textHeapBytesMax;
    this.items.textHeapBytesMax = textHeapBytesMax;
    if (this.#lent !== undefined) this.#lent.textHeapBytesMax = textHeapBytesMax;
    if (this.#indexBytes > this.indexBytesMax) this.onIndexesTooLarge?.();
    this.addIndexBytes(0);
  }

  /** Fits the caches to the segments of a new manifest, and evicts any excess. */
  fit({ blocks = Infinity }: { readonly blocks?: number | undefined }): void {
    this.#storedBytes = blocks * BLOCK_BYTES;
    if (this.blocks.usedBytes > MIB + BLOCK_BYTES_PER_STORED_BYTE * this.#storedBytes)
      this.onBlocksOutdated?.();
    this.addIndexBytes(0);
  }

  /** Bytes that indexes take now. */
  get indexBytes(): number {
    return this.#indexBytes;
  }

  /** The bytes that indexes, blocks and items currently use together. */
  get usedBytes(): number {
    return this.#indexBytes + this.blocks.usedBytes + this.items.sizeBytes + (this.#lent?.sizeBytes ?? 0);
  }

  /** Creates a second item cache, for followed ranges. It gets half of the budget for items until {@link takeBack}. */
  lend(): ReadCache {
    const lent = new ReadCache(this.#itemBytesMax, this.#textHeapBytesMax);
    this.#lent = lent;
    this.addIndexBytes(0);
    return lent;
  }

  /**
   * Drops the separate cache of items that the member used while it followed the server's feed, and returns that memory
   * to its own item cache.
   */
  takeBack(): void {
    this.#lent = undefined;
    this.addIndexBytes(0);
  }

  /**
   * Keeps the caches of items and blocks from growing until the returned function is called. It is for work that reads
   * much data only once.
   */
  hold(): Cancel {
    const hold = {
      itemBytes: Math.max(HELD_BYTES_MIN, this.items.sizeBytes, this.#lent?.sizeBytes ?? 0),
      blockBytes: Math.max(HELD_BYTES_MIN, this.blocks.usedBytes),
    };
    this.#holds.add(hold);
    this.addIndexBytes(0);
    return () => {
      this.#holds.delete(hold);
      this.addIndexBytes(0);
    };
  }

  /** Accounts for an index that was loaded, or evicted (negative size), and resizes the other caches to match. */
  addIndexBytes(sizeBytes: number): void {
    this.#indexBytes += sizeBytes;
    // The size of the item cache is never 0, which would switch it off: it would then miss the writes that invalidate
    // its content.
    const halfBytes = Math.max(1, (this.#totalBytes - this.#indexBytes) / 2);
    const [held] = this.#holds;
    const itemBytes = Math.min(
      this.#itemBytesMax,
      held?.itemBytes ?? Infinity,
      this.#lent === undefined ? halfBytes : halfBytes / 2,
    );
    this.items.resize(itemBytes, this.#storedBytes);
    this.#lent?.resize(itemBytes, this.#storedBytes);
    this.blocks.resize(Math.min(this.#blockBytesMax, held?.blockBytes ?? Infinity, halfBytes));
  }
}
