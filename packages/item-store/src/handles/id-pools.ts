/*
 * Ranges of ids that a member has allocated in advance (docs/reference/open-volume.md).
 *
 * A range is an ordinary allocation, committed before any of its ids is handed out, and it lives only in memory. So losing a pool at any
 * moment leaves a gap, and never repeats an id.
 */
import { cancellable, checkLive } from "@holdfast/environment/internal";

/** Ids in the first range of a pool. Each further range is twice as long, so a gap stays in proportion to the ids that were used. */
const FIRST_RANGE_IDS = 1024;

/** Ids in the longest range. */
const RANGE_IDS_MAX = 2 ** 20;

/** The maximum number of pools. The oldest is evicted, so that the pools of destroyed datasets do not pile up. */
const POOLS_MAX = 4096;

const WAIT = "the call on the dataset";

/** One request for ids. */
interface IdRequest {
  readonly count: number;
  readonly signal: AbortSignal | undefined;
  /** Allocates ids at the server, and resolves with the first. */
  readonly draw: (count: number, signal: AbortSignal | undefined) => Promise<bigint>;
}

interface Pool {
  next: bigint;
  leftCount: number;
  rangeCount: number;
  drawing: Promise<void> | undefined;
}

/** The pools of one member. */
export class IdPools {
  readonly #pools: Map<bigint, Pool> = new Map();
  readonly #check: () => void;

  /** @param check - Throws once the member has ended. */
  constructor(check: () => void) {
    this.#check = check;
  }

  /** Resolves with the first of `count` consecutive ids. */
  async take(dataset: bigint, request: IdRequest): Promise<bigint> {
    const { count, signal, draw } = request;
    if (count > RANGE_IDS_MAX / 2) return await draw(count, signal);
    const pool = this.#poolOf(dataset);
    this.#check();
    while (pool.leftCount < count) {
      checkLive(signal, WAIT);
      pool.drawing ??= refill(pool, request).finally(() => {
        pool.drawing = undefined;
      });
      await cancellable(pool.drawing, signal, WAIT);
    }
    const first = pool.next;
    pool.next += BigInt(count);
    pool.leftCount -= count;
    return first;
  }

  #poolOf(dataset: bigint): Pool {
    return this.#pools.getOrInsertComputed(dataset, () => {
      const [oldest = 0n] = this.#pools.keys();
      if (this.#pools.size >= POOLS_MAX) this.#pools.delete(oldest);
      return { next: 0n, leftCount: 0, rangeCount: 0, drawing: undefined };
    });
  }
}

async function refill(pool: Pool, { count, draw }: IdRequest): Promise<void> {
  const rangeCount = Math.min(RANGE_IDS_MAX, Math.max(FIRST_RANGE_IDS, 2 * pool.rangeCount, 2 * count));
  // Without the caller's signal: other callers wait for this range too.
  pool.next = await draw(rangeCount, undefined);
  pool.leftCount = rangeCount;
  pool.rangeCount = rangeCount;
}
