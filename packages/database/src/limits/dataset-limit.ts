/* The limit of one dataset, for one handle: it counts writes, and makes room or refuses them. */
import { randomInt } from "node:crypto";
import { Mutex } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";
import type { WhenFull } from "../calls/options.ts";
import { NoRoomSignal } from "../calls/remedies.ts";
import type { DatasetUsage, ItemsParts, Limit, Within } from "../transactions/transaction-types.ts";
import { DatasetFullError } from "./errors.ts";
import type { ItemLedger, Need, Overdraft } from "./ledger.ts";
import { freeBytesOf, type Pool, SHARDS_COUNT } from "./room.ts";
import { Sweeper } from "./sweeper.ts";

/** The limit that a program requests. */
export interface LimitRequest {
  /** `Infinity` removes the limit. */
  readonly limitBytes: number;
  readonly whenFull: WhenFull;
}

/** A full dataset frees this share of its limit beyond what is needed, so that the next writes find room. */
const SPARE_SHARE = 1 / 32;
const SPARE_BYTES_MAX = 256 * 1024;

/**
 * Under contention, a writer frees room for this many writes, up to a share of the limit. Otherwise the writers of a small dataset
 * would evict items and conflict at each write.
 */
const CROWDED_WRITES = 32;
const CROWDED_SHARE = 1 / 4;

/** A handle assumes contention for this long after another writer has used up the room that it freed, or has freed room first. */
const CROWDED_FOR_MS = 10_000;

/**
 * Under contention, items are checked against the ledger only at this interval, because other writers use up the freed
 * room faster than a check completes.
 */
const CROWDED_PATROL_EVERY_MS = 5000;

/** Others may take the room that was made for a write. The write is refused after this has happened this many times. */
const SHORTAGES_MAX = 100;

/** Enforces the limit in a dataset's ledger. */
export class DatasetLimit implements Limit {
  readonly items: ItemsParts<Uint8Array>;
  readonly #name: string;
  readonly #ledger: ItemLedger;
  readonly #sweeper: Sweeper;
  /** Serializes the freeing of room, because concurrent writers would all free the same items. */
  readonly #sweeping: Mutex = new Mutex();
  #shard: number = randomInt(SHARDS_COUNT);
  #crowdedUntilMs = -Infinity;
  #patrolAtMs = -Infinity;

  constructor(name: string, ledger: ItemLedger) {
    this.#name = name;
    this.#ledger = ledger;
    this.#sweeper = new Sweeper(ledger);
    this.items = ledger.parts.items;
  }

  /** Stores the requested limit, if any, and counts the existing items. False if the dataset has no limit. */
  async begin(request: LimitRequest | undefined, signal: AbortSignal | undefined): Promise<boolean> {
    const pool = await this.#ledger.withRoom(async (room) => {
      const stored = await room.pool();
      const limitBytes = request?.limitBytes === Infinity ? undefined : request?.limitBytes;
      if (request === undefined || (limitBytes === stored.limitBytes && request.whenFull === stored.whenFull))
        return stored;
      const isCounted = stored.isCounted && limitBytes !== undefined;
      const changed = { ...(await room.gather()), limitBytes, whenFull: request.whenFull, isCounted };
      room.set(changed);
      return changed;
    }, signal);
    if (pool.limitBytes === undefined) {
      if (request !== undefined) await this.#sweeper.forgetAll(signal);
      return false;
    }
    if (!pool.isCounted) await this.#recount(signal);
    if (!pool.isCounted || freeBytesOf(pool) < 0) await this.#trim(signal);
    return true;
  }

  shard(choice: "same" | "other"): number {
    if (choice === "other") this.#shard = randomInt(SHARDS_COUNT);
    return this.#shard;
  }

  async count(within: Within, keys: readonly string[], shard: number): Promise<void> {
    const overdraft = await this.#ledger.count(within, keys, shard);
    if (overdraft === undefined) return;
    const { pool, writtenBytes, grownBytes } = overdraft;
    // Dropping all other items would not help.
    if (writtenBytes > (pool.limitBytes ?? Infinity)) throw this.#refusal(pool, writtenBytes);
    throw new NoRoomSignal(async (shortagesCount, signal) => {
      if (shortagesCount > 1) this.#crowdedUntilMs = nodeClock.now() + CROWDED_FOR_MS;
      const makeRoom = (): Promise<boolean> =>
        pool.whenFull === "drop-oldest" && nodeClock.now() < this.#crowdedUntilMs
          ? this.#makeRoomInCrowd(overdraft, signal)
          : this.#makeRoom(overdraft, signal);
      const hasRoom = shortagesCount < SHORTAGES_MAX && (await this.#sweeping.run(makeRoom));
      if (!hasRoom) throw this.#refusal(pool, grownBytes);
    });
  }

  async recount(signal: AbortSignal | undefined): Promise<void> {
    await this.#recount(signal);
    await this.#trim(signal);
  }

  async usage(signal: AbortSignal | undefined): Promise<DatasetUsage | undefined> {
    await this.#sweeping.run(() => this.#sweeper.reclaimEnded(Infinity, signal));
    const { limitBytes, whenFull, takenBytes } = await this.#total(signal);
    return limitBytes === undefined ? undefined : { limitBytes, whenFull, usedBytes: takenBytes };
  }

  async #recount(signal: AbortSignal | undefined): Promise<void> {
    await this.#sweeper.recount(signal);
    await this.#ledger.withRoom(async (room) => {
      const pool = await room.pool();
      if (!pool.isCounted && pool.limitBytes !== undefined) room.set({ ...pool, isCounted: true });
    }, signal);
  }

  /** Shrinks the dataset to its limit. With `whenFull: "refuse"` no live item is dropped, so it may stay above the limit. */
  async #trim(signal: AbortSignal | undefined): Promise<void> {
    await this.#sweeping.run(() => this.#makeRoom({ grownBytes: 0 }, signal));
  }

  /** Frees room for `grownBytes`. Returns false if that would need to drop items and the dataset does not allow it. */
  async #makeRoom(
    { grownBytes }: Pick<Overdraft, "grownBytes">,
    signal: AbortSignal | undefined,
  ): Promise<boolean> {
    const pool = await this.#total(signal);
    let missingBytes = grownBytes - freeBytesOf(pool);
    if (missingBytes <= 0) return true;
    const spareBytes = Math.min(SPARE_BYTES_MAX, (pool.limitBytes ?? 0) * SPARE_SHARE);
    missingBytes -= await this.#sweeper.reclaimEnded(missingBytes + spareBytes, signal);
    if (missingBytes > 0) missingBytes -= await this.#sweeper.patrol(signal);
    if (missingBytes <= 0) return true;
    // Checks again, because another process may have reclaimed the expired items first.
    if (pool.whenFull === "refuse") return freeBytesOf(await this.#total(signal)) >= grownBytes;
    await this.#dropOldest({ wantedBytes: missingBytes + spareBytes, enoughBytes: grownBytes }, signal);
    return true;
  }

  /** A variant of `#makeRoom` with fewer round trips, for a "drop-oldest" dataset under contention. */
  async #makeRoomInCrowd(
    { pool, missingBytes, grownBytes }: Overdraft,
    signal: AbortSignal | undefined,
  ): Promise<true> {
    const { limitBytes = 0 } = pool;
    const forWritesBytes = Math.min(CROWDED_WRITES * grownBytes, limitBytes * CROWDED_SHARE);
    const spareBytes = Math.min(SPARE_BYTES_MAX, Math.max(forWritesBytes, limitBytes * SPARE_SHARE));
    let wantedBytes = missingBytes + spareBytes;
    wantedBytes -= await this.#sweeper.reclaimEnded(wantedBytes, signal);
    if (nodeClock.now() >= this.#patrolAtMs) {
      wantedBytes -= await this.#sweeper.patrol(signal);
      this.#patrolAtMs = nodeClock.now() + CROWDED_PATROL_EVERY_MS;
    }
    if (wantedBytes > spareBytes) await this.#dropOldest({ wantedBytes, enoughBytes: grownBytes }, signal);
    return true;
  }

  async #dropOldest(need: Need, signal: AbortSignal | undefined): Promise<void> {
    const wasNeeded = await this.#sweeper.dropOldest(need, signal);
    if (!wasNeeded) this.#crowdedUntilMs = nodeClock.now() + CROWDED_FOR_MS;
  }

  async #total(signal: AbortSignal | undefined): Promise<Pool> {
    return (await this.#ledger.withRoom((room) => room.total(), signal)).pool;
  }

  #refusal({ limitBytes = Infinity }: Pool, neededBytes: number): DatasetFullError {
    return new DatasetFullError({ dataset: this.#name, limitBytes, neededBytes });
  }
}
