import { Mutex } from "@holdfast/environment";
import { type AttemptWeight, WEIGHTS, WriteSize } from "@holdfast/item-store/internal";

/** The write of a record waits with the whole view of its collection. */
const BEGUN_WEIGHT = WEIGHTS.usual + WEIGHTS.light;

/** Writes within a transaction that must read first, such as adding a job. As with `put`, the body need not await them. */
export class LaterWork {
  /** The size of the records and jobs that were given, and that the store's transaction does not have yet. */
  readonly waiting: WriteSize = new WriteSize();
  readonly #weight: AttemptWeight | undefined;
  readonly #mutex: Mutex = new Mutex();
  readonly #endings: (() => Promise<void>)[] = [];
  readonly #joined: Promise<PromiseSettledResult<void>[]>[] = [];
  #isOver = false;

  constructor(weight: AttemptWeight | undefined) {
    this.#weight = weight;
  }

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
    this.#weight?.add(WEIGHTS.light);
    const begun = this.#mutex.run(begin);
    this.#endings.push(async () => await end(await begun));
    return begun;
  }

  /** Begins a write at once. The transaction waits for it, and fails with its error. */
  begin<R>(write: () => Promise<R>): Promise<R> {
    this.checkOpen();
    this.waiting.check();
    this.#weight?.add(BEGUN_WEIGHT);
    const written = write();
    const end = (): void => this.#weight?.remove(BEGUN_WEIGHT);
    written.then(end, end);
    this.addEnding(async () => void (await written));
    return written;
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
    try {
      const result = await body();
      this.waiting.check();
      this.#weight?.check();
      for (const work of this.#joined) {
        const [outcome] = await work;
        if (outcome?.status === "rejected") throw outcome.reason;
      }
      for (const end of this.#endings) await end();
      return result;
    } finally {
      this.#isOver = true;
    }
  }
}
