/*
 * The memory budget of this thread, which all its members share.
 *
 * Memory is measured again whenever the thread has taken a few megabytes. So a quick writer cannot outrun the measurement, and an idle
 * thread needs no timer.
 */
import { containerMemory } from "@holdfast/block-device/internal";
import { MIB } from "@holdfast/environment/internal";
import {
  onBorrowing,
  type ReadCacheLimits,
  ReadCachePool,
  type WriteBudget,
} from "@holdfast/item-store/internal";
import { repeatTogether } from "@holdfast/platform-node/internal";
import { limitGarbage } from "./garbage.ts";
import { HEAP_LIMIT_BYTES } from "./heap-limit.ts";
import { type MemoryShares, memorySharesOf } from "./shares.ts";

/**
 * The available memory is measured again after this many bytes were taken. A measurement reads a few small files, which
 * is quick compared with writing this much.
 */
const REVIEW_BYTES = 4 * MIB;

/** The memory limits of this thread, which are adjusted to the memory that is left in the container. */
class MemoryBudget {
  shares: MemoryShares = memorySharesOf(containerMemory(), HEAP_LIMIT_BYTES);
  readonly #caches: ReadCachePool = new ReadCachePool(this.shares, (review) => repeatTogether(1000, review));
  readonly writes: WriteBudget = { bytesMax: this.shares.memtableBytes, usedBytes: 0 };
  #takenBytes = 0;

  constructor() {
    onBorrowing((sizeBytes) => this.take(sizeBytes));
  }

  /** The limits of one member's caches. Those with `cacheBytes` stand outside the budget. */
  cacheLimits(cacheBytes: number | undefined): ReadCacheLimits {
    const { textHeapBytesMax } = this.shares;
    return cacheBytes === undefined ? { cachePool: this.#caches } : { cacheBytes, textHeapBytesMax };
  }

  /** Counts memory that a buffer or a write takes, and returns the limits that hold now. */
  take(sizeBytes: number): MemoryShares {
    this.#takenBytes += sizeBytes;
    if (this.#takenBytes < REVIEW_BYTES) return this.shares;
    this.#takenBytes = 0;
    this.shares = memorySharesOf(containerMemory(), HEAP_LIMIT_BYTES);
    // This cannot wait: a loop of refused writes leaves their copies behind, and never gets to a microtask.
    if (this.shares.isShort) limitGarbage(this.shares.garbageBytes);
    // The new limits are applied in a microtask, because the caller may be one of the caches that they resize.
    void Promise.resolve().then(() => this.#apply());
    return this.shares;
  }

  #apply(): void {
    this.writes.bytesMax = this.shares.memtableBytes;
    if (this.shares.cacheBytes !== this.#caches.total.cacheBytes) this.#caches.resize(this.shares);
  }
}

let budget: MemoryBudget | undefined;

/** The budget of this thread. */
export function memoryBudget(): MemoryBudget {
  return (budget ??= new MemoryBudget());
}
