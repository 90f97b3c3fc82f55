/*
 * Divides one budget between the caches of several stores.
 *
 * A cache grows up to its limit without telling anybody. So the limits are set anew each second from what the caches hold, and their sum
 * never exceeds the budget, except that each has {@link CACHE_BYTES_MIN}.
 */
import { type Cancel, MIB } from "@holdfast/environment/internal";

/** The smallest cache budget. It is enough for the indexes that one lookup needs. */
export const CACHE_BYTES_MIN: number = MIB;

/** A cache that is held back by its limit holds a third of it or more. So this factor lets it grow, and costs no other cache anything. */
const WANTED_FACTOR = 4;

/** A cache that was not used for so many reviews gets only what the others leave. */
const IDLE_REVIEWS = 60;

/** Limits of caches in bytes. Text keys take the JavaScript heap, and count for both. */
export interface CacheShare {
  readonly cacheBytes: number;
  readonly textHeapBytesMax: number;
}

/** The caches of one store. */
export interface PooledCaches {
  readonly usedBytes: number;
  readonly textHeapBytes: number;
  /** Rises while they are used. */
  readonly findsTotal: number;
  resize(share: CacheShare): void;
}

interface Use {
  mark: number;
  idleReviews: number;
}

/** One budget for several stores. A lone store has all of it. */
export class CachePool {
  /** The limits of all together. */
  readonly total: CacheShare;
  readonly #eachSecond: (review: () => void) => Cancel;
  readonly #uses: Map<PooledCaches, Use> = new Map();
  #cancelReviews: Cancel | undefined;

  /** @param eachSecond - Runs the reviews, while there are several stores. */
  constructor(total: CacheShare, eachSecond: (review: () => void) => Cancel) {
    this.total = total;
    this.#eachSecond = eachSecond;
  }

  /** Sets the limits of these caches from now on, until the result is called. */
  enter(caches: PooledCaches): Cancel {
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
    const claims = Array.from(this.#uses, ([caches, { idleReviews }]) => ({
      caches,
      isIdle: idleReviews >= IDLE_REVIEWS,
      wantedBytes: WANTED_FACTOR * caches.usedBytes + CACHE_BYTES_MIN,
      bytes: 0,
    })).sort((a, b) => a.wantedBytes - b.wantedBytes);
    let leftBytes = Math.max(0, this.total.cacheBytes - claims.length * CACHE_BYTES_MIN);
    // The modest ones get what they want, and the others equal parts of the rest.
    for (const isIdle of [false, true]) {
      const rank = claims.filter((claim) => claim.isIdle === isIdle);
      for (const [index, claim] of rank.entries()) {
        claim.bytes = Math.min(claim.wantedBytes, leftBytes / (rank.length - index));
        leftBytes -= claim.bytes;
      }
    }
    const givenBytes = claims.reduce((sum, { bytes }) => sum + bytes, 0);
    const textBytes = claims.reduce((sum, { caches }) => sum + caches.textHeapBytes, 0);
    const freeTextBytes = Math.max(0, this.total.textHeapBytesMax - textBytes);
    for (const { caches, bytes } of claims) {
      const part = givenBytes === 0 ? 1 / claims.length : bytes / givenBytes;
      caches.resize({
        cacheBytes: CACHE_BYTES_MIN + Math.floor(bytes + part * leftBytes),
        textHeapBytesMax: caches.textHeapBytes + Math.floor(part * freeTextBytes),
      });
    }
    // What the division has evicted is no sign of use.
    for (const [caches, use] of this.#uses) use.mark = caches.findsTotal + caches.usedBytes;
  }
}
