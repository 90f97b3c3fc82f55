/*
 * Operations on datasets that several services of a server share.
 */
import { itemLockOf } from "@holdfast/item-store/internal";
import type { LockServerDriver } from "../locks/lock-server-driver.ts";

/** The datasets at one server. */
export class Datasets {
  readonly #locks: Pick<LockServerDriver, "seize">;

  constructor(locks: Pick<LockServerDriver, "seize">) {
    this.#locks = locks;
  }

  /**
   * Runs `work` while all items of the dataset are in segments and no member can read or write them. A bar ends with its server. No member
   * holds a lock then, so all see the same outcome of a commit that `work` has begun.
   */
  bar<T>(dataset: bigint, work: () => Promise<T>): Promise<T> {
    const ranges = Array.from({ length: 256 }, (_, byte) => itemLockOf(dataset, byte));
    return this.#locks.seize(ranges, work);
  }
}
