/*
 * The memory budget of this thread, which all its members share.
 *
 * Processes come and go, and a container's limit can change. So the budget is reviewed while the thread takes large buffers. An idle
 * thread does not grow, and needs no timer.
 */
import { getHeapStatistics } from "node:v8";
import { containerMemory } from "@holdfast/block-device/internal";
import { monotonicMs } from "@holdfast/environment/real-time";
import { type CacheLimits, CachePool, onBorrowing, type WriteBudget } from "@holdfast/item-store/internal";
import { repeatTogether } from "@holdfast/platform-node/internal";
import { limitGarbage } from "./garbage.ts";
import { type MemoryShares, memorySharesOf } from "./shares.ts";

const REVIEW_MS = 1000;

/** The limits that follow the container. */
class MemoryBudget {
  shares: MemoryShares = presentShares();
  readonly #caches: CachePool = new CachePool(this.shares, (review) => repeatTogether(REVIEW_MS, review));
  readonly writes: WriteBudget = { bytesMax: this.shares.memtableBytes, usedBytes: 0 };
  #reviewedMs = monotonicMs();
  #isReviewDue = false;

  constructor() {
    onBorrowing(() => {
      // Later, because the borrower may be a cache that the review resizes.
      if (!this.#isReviewDue) void Promise.resolve().then(() => this.#review());
      this.#isReviewDue = true;
    });
  }

  /** The limits of one member's caches. Those with `cacheBytes` stand outside the budget. */
  cacheLimits(cacheBytes: number | undefined): CacheLimits {
    const { textHeapBytesMax } = this.shares;
    return cacheBytes === undefined ? { cachePool: this.#caches } : { cacheBytes, textHeapBytesMax };
  }

  #review(): void {
    this.#isReviewDue = false;
    limitGarbage(this.shares.garbageBytes);
    if (monotonicMs() - this.#reviewedMs < REVIEW_MS) return;
    this.#reviewedMs = monotonicMs();
    const { cacheBytes } = this.shares;
    this.shares = presentShares();
    this.writes.bytesMax = this.shares.memtableBytes;
    if (this.shares.cacheBytes !== cacheBytes) this.#caches.resize(this.shares);
  }
}

let budget: MemoryBudget | undefined;

/** The budget of this thread. */
export function memoryBudget(): MemoryBudget {
  return (budget ??= new MemoryBudget());
}

function presentShares(): MemoryShares {
  return memorySharesOf(containerMemory(), getHeapStatistics().heap_size_limit);
}
