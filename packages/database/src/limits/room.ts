/*
 * Accounts for the space of a limited dataset with sharded counters, so that writers rarely conflict. Each shard takes credit from
 * one pool, and writes are charged to a shard. Each writer uses a shard of its own, so most transactions read no counter that another one
 * writes. All of it happens within the transaction of the write, and this holds at each commit:
 *
 *   bytes of all counted items = taken from the pool − credit of all shards
 *
 * A shard that is short takes from the pool. If that is short too, the credit of all shards returns first. So a write is refused only if it
 * does not fit, and no write exceeds the limit.
 */
import type { WhenFull } from "../calls/options.ts";
import type { Transaction } from "../transactions/transaction-types.ts";

/** The limit, and the bytes taken from it. */
export interface Pool {
  /** Absent after the limit was removed. */
  readonly limitBytes?: number | undefined;
  readonly whenFull: WhenFull;
  readonly takenBytes: number;
  /** False until the items that were there before the limit have been counted. */
  readonly isCounted: boolean;
}

/** Describes a charge that would exceed the limit. */
export interface Shortage {
  readonly pool: Pool;
  /** The bytes that must be freed first. */
  readonly missingBytes: number;
}

/** The key of the pool. All keys of a ledger begin with one byte, so they share one lock. */
const POOL_KEY = "/pool";

/** With 4 busy writers, the chance that two pick the same shard is about 10%. A writer picks again after a conflict. */
export const SHARDS_COUNT = 64;

const SHARD_PREFIX = "/lane/";

/** On a refill, a shard takes this share of the remaining free room as extra credit. */
const SHARE = 1 / 4;

const NEW_POOL: Pool = { whenFull: "refuse", takenBytes: 0, isCounted: false };

/** The counters of a ledger, within one transaction. */
export class Room {
  readonly #rows: Transaction;

  constructor(rows: Transaction) {
    this.#rows = rows;
  }

  /** Charges `bytes` to a shard; a negative number is a refund. If a shortage is returned, the transaction must be aborted. */
  async pay(shard: number, bytes: number): Promise<Shortage | undefined> {
    if (bytes === 0) return undefined;
    const key = `${SHARD_PREFIX}${shard}`;
    const creditBytes = Number((await this.#rows.get(key)) ?? 0);
    if (bytes > creditBytes) return await this.#refill(key, { bytes, creditBytes });
    // A dataset that is beyond its limit must shrink before any shard has credit.
    if (bytes < 0 && freeBytesOf(await this.pool()) < 0) await this.correct(bytes);
    else this.#rows.put(key, creditBytes - bytes);
    return undefined;
  }

  /** Adjusts the total for items that were already written or deleted. The result may exceed the limit. */
  async correct(bytes: number): Promise<void> {
    if (bytes === 0) return;
    const pool = await (bytes > 0 ? this.gather() : this.pool());
    this.set({ ...pool, takenBytes: pool.takenBytes + bytes });
  }

  /** Returns the credit of all shards to the pool. The caller must `set` the returned pool. */
  async gather(): Promise<Pool> {
    const { pool, shardKeys } = await this.total();
    for (const key of shardKeys) this.#rows.put(key, 0);
    return pool;
  }

  /** The pool as if no shard had credit, and the shards that have some. */
  async total(): Promise<{ readonly pool: Pool; readonly shardKeys: readonly string[] }> {
    const pool = await this.pool();
    const shardKeys: string[] = [];
    let { takenBytes } = pool;
    for await (const { key, value } of this.#rows.scan({ prefix: SHARD_PREFIX, limit: SHARDS_COUNT + 1 })) {
      takenBytes -= Number(value);
      if (value !== 0) shardKeys.push(key);
    }
    return { pool: { ...pool, takenBytes }, shardKeys };
  }

  async pool(): Promise<Pool> {
    // Only this class writes the row. A new ledger has none.
    return ((await this.#rows.get(POOL_KEY)) as Pool | undefined) ?? NEW_POOL;
  }

  set(pool: Pool): void {
    this.#rows.put(POOL_KEY, pool);
  }

  async #refill(
    key: string,
    { bytes, creditBytes }: { readonly bytes: number; readonly creditBytes: number },
  ): Promise<Shortage | undefined> {
    let [pool, neededBytes] = [await this.pool(), bytes - creditBytes];
    if (freeBytesOf(pool) < neededBytes) [pool, neededBytes] = [await this.gather(), bytes];
    const spareBytes = freeBytesOf(pool) - neededBytes;
    if (spareBytes < 0) return { pool, missingBytes: -spareBytes };
    const keptBytes = Number.isFinite(spareBytes) ? Math.floor(spareBytes * SHARE) : 0;
    this.set({ ...pool, takenBytes: pool.takenBytes + neededBytes + keptBytes });
    this.#rows.put(key, keptBytes);
    return undefined;
  }
}

/** The bytes left in the pool. Negative if the dataset exceeds its limit. */
export function freeBytesOf({ limitBytes = Infinity, takenBytes }: Pool): number {
  return limitBytes - takenBytes;
}
