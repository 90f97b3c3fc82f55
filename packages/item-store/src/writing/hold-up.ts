/*
 * Limits how long a transaction waits for space while it blocks calls that need none.
 *
 * The transaction keeps its locks and its place in the commit order, so reads and writes under the same locks wait with it. It is refused
 * instead, but only if the server confirms that space is short and that reclaiming makes no progress: a slow server or a fail-over refuses
 * nothing.
 */
import type { Clock } from "@holdfast/environment";
import type { BlockWait } from "../flushing/block-wait.ts";
import type { ItemStorePool } from "../ports/item-store-ports.ts";

/** How long a shortage may hold up other calls, in milliseconds. Compaction frees what it can within this time, as a rule. */
const HOLD_UP_MS_MAX = 2000;

/** A shortage of space counts as over when no transaction has waited for blocks for this many milliseconds. */
const SHORTAGE_MEMORY_MS = 3000;

/**
 * Tracks one store's waits for space. All waits of one shortage share one limit, so a writer that keeps retrying cannot
 * extend it.
 */
export class HoldUp {
  readonly #clock: Clock;
  readonly #space: ItemStorePool;
  #sinceMs = 0;
  #lastMs = Number.NEGATIVE_INFINITY;
  #isAsking = false;

  constructor(clock: Clock, space: ItemStorePool) {
    this.#clock = clock;
    this.#space = space;
  }

  /** Called when a transaction has got its blocks, which ends the shortage. */
  relieved(): void {
    this.#lastMs = Number.NEGATIVE_INFINITY;
  }

  /**
   * Called periodically while a transaction waits for free blocks. Fails that wait if it has blocked other calls for
   * too long.
   */
  look(
    { wait, sinceMs }: { readonly wait: BlockWait; readonly sinceMs: number },
    isHoldingUp: () => boolean,
  ): void {
    const nowMs = this.#clock.now();
    if (nowMs - this.#lastMs > SHORTAGE_MEMORY_MS) this.#sinceMs = nowMs;
    this.#lastMs = nowMs;
    if (this.#isAsking || nowMs - Math.min(sinceMs, this.#sinceMs) < HOLD_UP_MS_MAX || !isHoldingUp()) return;
    this.#isAsking = true;
    void (this.#space.checkShortage?.() ?? Promise.resolve())
      .catch((error: unknown) => wait.fail(error))
      .finally(() => {
        this.#isAsking = false;
      });
  }
}
