import { defer, Mutex } from "@holdfast/environment/internal";
import { WriteSize } from "@holdfast/item-store/internal";

/** Writes within a transaction that must read first, such as adding a job. As with `put`, the body need not await them. */
export class LaterWork {
  /** The size of the records and jobs that were given, and that the store's transaction does not have yet. */
  readonly waiting: WriteSize = new WriteSize();
  readonly #mutex: Mutex = new Mutex();
  readonly #endings: (() => Promise<void>)[] = [];
  readonly #joined: Promise<PromiseSettledResult<void>[]>[] = [];
  #isOver = false;

  /** The number of writes that were added. */
  get count(): number {
    return this.#endings.length;
  }

  /**
   * Adds a write in two parts. `begin` runs after the `begin` of all earlier writes, and `end` after the transaction's
   * body has returned. An error of either fails the transaction.
   */
  add<R>(begin: () => Promise<R>, end: (result: R) => Promise<void>): Promise<R> {
    this.checkOpen();
    const begun = this.#mutex.run(begin);
    this.#endings.push(async () => await end(await begun));
    return begun;
  }

  /** Adds a write that has already started. The transaction waits for it, and fails with its error. */
  addBegun(write: Promise<unknown>): void {
    this.addEnding(async () => void (await write));
  }

  /** Runs `end` after the body. Its error fails the transaction. */
  addEnding(end: () => Promise<void>): void {
    this.#endings.push(end);
  }

  /** @throws TypeError once the transaction has ended. */
  checkOpen(): void {
    if (this.#isOver)
      throw new TypeError("the transaction has ended: make this call inside the transaction's function");
  }

  /**
   * Makes the transaction treat `work` as part of its body, and so wait for it before the `end` callbacks. Its error
   * fails the transaction.
   */
  extendBody(work: Promise<void>): void {
    this.#joined.push(Promise.allSettled([work]));
  }

  /**
   * Runs a transaction's body, waits for the writes that it has begun without awaiting them, and then runs all `end`
   * callbacks.
   */
  async behind<R>(body: () => R | Promise<R>): Promise<R> {
    using _ = defer(() => (this.#isOver = true));
    const result = await body();
    this.waiting.check();
    for (const work of this.#joined) {
      const [outcome] = await work;
      if (outcome?.status === "rejected") throw outcome.reason;
    }
    for (const end of this.#endings) await end();
    return result;
  }
}
