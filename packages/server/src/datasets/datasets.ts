/*
 * What the services of a server share about datasets.
 */
import { itemLockOf } from "@holdfast/item-store";
import type { LockServerDriver } from "../locks/lock-server-driver.ts";

/** The datasets at one server. */
export class Datasets {
  /** Each removes what a service keeps of a destroyed dataset, whose bases are gone by then. A later server may call it again. */
  readonly cleaners: ((dataset: bigint) => Promise<void>)[] = [];
  /** Called after a dataset may have stopped being a replica or a placeholder. */
  onPromoted: () => void = () => {};
  /** Called after a rollback or a receive has changed the items of a dataset. */
  onReplaced: (dataset: bigint) => void = () => {};
  /** Called once, when all members of earlier servers have reported or are removed. */
  onRecovered: () => void = () => {};
  /** Resolves when the trimming that is under way has ended; undefined without logs. */
  logsTidied: () => Promise<unknown> | undefined = () => undefined;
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
