import { Mutex } from "@holdfast/environment";

/** Writes within a transaction that must read first, such as adding a job. As with `put`, the body need not await them. */
export class LaterWork {
  readonly #mutex: Mutex = new Mutex();
  readonly #endings: (() => Promise<void>)[] = [];
  #isOver = false;

  /** Runs `begin` after the `begin` of all earlier calls, and `end` after the body. An error of either fails the transaction. */
  add<R>(begin: () => Promise<R>, end: (result: R) => Promise<void>): Promise<R> {
    if (this.#isOver)
      throw new TypeError("the transaction has ended: make this call inside the transaction's function");
    const begun = this.#mutex.run(begin);
    this.#endings.push(async () => await end(await begun));
    return begun;
  }

  /** Runs the transaction's body, and then all `end` callbacks. */
  async behind<R>(body: () => R | Promise<R>): Promise<R> {
    try {
      const result = await body();
      for (const end of this.#endings) await end();
      return result;
    } finally {
      this.#isOver = true;
    }
  }
}
