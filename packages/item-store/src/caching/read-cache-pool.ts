/*
 * Divides one budget between the caches of several stores.
 *
 * Caches do not report their growth. So the limits are recomputed each second from what the caches hold, and their sum never exceeds the
 * budget, except that each has {@link CACHE_BYTES_MIN}.
 */
import { type Cancel, MIB } from "@holdfast/environment/internal";

/** The smallest cache budget. It is enough for the indexes that one lookup needs. */
export const CACHE_BYTES_MIN: number = MIB;

/**
 * When the shared budget is divided, a cache asks for this multiple of its current size. A cache that is held back by
 * its limit fills at least a third of it, so this factor lets it grow.
 */
const WANTED_FACTOR = 4;

/** A cache that was unused for this many rebalancings (one per second) gets only the memory that the others leave. */
const IDLE_REVIEWS = 60;

/** Limits of caches in bytes. Text keys live on the JavaScript heap, and count towards both limits. */
export interface ReadCacheShare {
  readonly cacheBytes: number;
  readonly textHeapBytesMax: number;
}

/** The caches of one store. */
export interface PooledReadCaches {
  readonly usedBytes: number;
  readonly textHeapBytes: number;
  /** The number of lookups so far, which shows whether the caches are in use. */
  readonly findsTotal: number;
  resize(share: ReadCacheShare): void;
}

interface Use {
  mark: number;
  idleReviews: number;
}

/** One budget for several stores. A lone store has all of it. */
export class ReadCachePool {
  /** The combined limits of all stores. */
  total: ReadCacheShare;
  readonly #eachSecond: (review: () => void) => Cancel;
  readonly #uses: Map<PooledReadCaches, Use> = new Map();
  #cancelReviews: Cancel | undefined;

  /** @param eachSecond - Schedules the periodic rebalancing. It is used only while there are several stores. */
  constructor(total: ReadCacheShare, eachSecond: (review: () => void) => Cancel) {
    this.total = total;
    this.#eachSecond = eachSecond;
  }

  /** Adds a store's caches to the pool, which then manages their limits. Returns a function that removes them. */
  enter(caches: PooledReadCaches): Cancel {
    this.#uses.set(caches, { mark: 0, idleReviews: 0 });
    this.#divide();
    if (this.#uses.size > 1) this.#cancelReviews ??= this.#eachSecond(() => this.#review());
    return () => {
      if (!this.#uses.delete(caches)) return;
      this.#divide();
      if (this.#uses.size > 1) return;
      this.#cancelReviews?.();
      this.#cancelReviews = undefined;
    };
  }

  /** Changes the combined limits, and evicts any excess. */
  resize(total: ReadCacheShare): void {
    this.total = total;
    this.#divide();
  }

  #review(): void {
    let hasChanged = false;
    for (const [caches, use] of this.#uses) {
      const mark = caches.findsTotal + caches.usedBytes;
      use.idleReviews = mark === use.mark ? use.idleReviews + 1 : 0;
      hasChanged ||= mark !== use.mark;
    }
    if (hasChanged) this.#divide();
  }

  #divide(): void {
    const demands = Array.from(this.#uses, ([caches, { idleReviews }]) => ({
      caches,
      isIdle: idleReviews >= IDLE_REVIEWS,
      wantedBytes: WANTED_FACTOR * caches.usedBytes + CACHE_BYTES_MIN,
      bytes: 0,
    })).sort((a, b) => a.wantedBytes - b.wantedBytes);
    let leftBytes = Math.max(0, this.total.cacheBytes - demands.length * CACHE_BYTES_MIN);
    // Max-min fairness: caches with small demands are satisfied in full, and the others share the rest equally.
    for (const isIdle of [false, true]) {
      const rank = demands.filter((demand) => demand.isIdle === isIdle);
      for (const [index, demand] of rank.entries()) {
        demand.bytes = Math.min(demand.wantedBytes, leftBytes / (rank.length - index));
        leftBytes -= demand.bytes;
      }
    }
    const givenBytes = demands.reduce((sum, { bytes }) => sum + bytes, 0);
    const textBytes = demands.reduce((sum, { caches }) => sum + caches.textHeapBytes, 0);
    const freeTextBytes = Math.max(0, this.total.textHeapBytesMax - textBytes);
    for (const { caches, bytes } of demands) {
      const part = givenBytes === 0 ? 1 / demands.length : bytes / givenBytes;
      caches.resize({
        cacheBytes: CACHE_BYTES_MIN + Math.floor(bytes + part * leftBytes),
        textHeapBytesMax: caches.textHeapBytes + Math.floor(part * freeTextBytes),
      });
    }
    // Records each cache's lookups and size after the resizing, so that the next rebalancing does not mistake these
    // evictions for use.
    for (const [caches, use] of this.#uses) use.mark = caches.findsTotal + caches.usedBytes;
  }
}
