/*
 * The keys that a transaction writes in datasets with a limit. They are counted after the body, within the same transaction.
 *
 * If they do not fit, the run is aborted with a `NoRoomSignal`. Room is made outside of the transaction, and the body runs again.
 */
import { andThen, type MaybePromise } from "@holdfast/environment/internal";
import type { Limit, Within } from "../transactions/transaction-types.ts";

/** Chooses the counter shard for each attempt of one transaction. */
export class TallyShards {
  readonly #chosen: Map<Limit, { readonly shard: number; readonly isFinal: boolean }> = new Map();
  readonly #first: "same" | "other";

  /**
   * @param first - With "other", the transaction's first attempt picks a new counter shard, to avoid a conflict
   * with the transaction that chose last.
   */
  constructor(first: "same" | "other") {
    this.#first = first;
  }

  /**
   * The counter shard for the next attempt of a transaction. The second attempt picks another one than the
   * first. Later attempts keep it, because a transaction reserves a key only after repeated conflicts on that key.
   */
  next(limit: Limit): number {
    const last = this.#chosen.get(limit);
    if (last?.isFinal === true) return last.shard;
    const shard = limit.shard(last === undefined ? this.#first : "other");
    this.#chosen.set(limit, { shard, isFinal: last !== undefined });
    return shard;
  }
}

/** Tracks the keys that one attempt of a transaction writes. */
export class Tally {
  readonly #within: Within;
  readonly #written: Map<Limit, Set<string>> = new Map();
  /** The asynchronous writes, which the body may not have awaited. */
  readonly #underWay: Promise<unknown>[] = [];

  constructor(within: Within) {
    this.#within = within;
  }

  /** Returns a function that records the keys which a call writes under this limit. */
  noter(limit: Limit): (written: MaybePromise<readonly string[]>) => void {
    const keys = this.#written.getOrInsertComputed(limit, () => new Set());
    return (written) => {
      const noted = andThen(written, (some) => some.forEach((key) => keys.add(key)));
      // A rejection is ignored here, because the transaction's body gets the error from the call itself.
      if (noted !== undefined) this.#underWay.push(Promise.allSettled([noted]));
    };
  }

  /**
   * Charges the keys that the transaction has written to the size limits of their datasets.
   * @throws `NoRoomSignal` if they do not fit.
   */
  async count(shards: TallyShards): Promise<void> {
    if (this.#underWay.length > 0) await Promise.all(this.#underWay);
    for (const [limit, keys] of this.#written)
      if (keys.size > 0) await limit.count(this.#within, [...keys], shards.next(limit));
  }
}
