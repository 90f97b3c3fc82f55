import { CancelledError } from "../errors/holdfast-error.ts";
import { checkLive } from "../arguments/arguments.ts";
import { Line } from "./line.ts";
import { unlessAborted } from "./on-abort.ts";

interface Waiter {
  readonly count: number;
  readonly turn: PromiseWithResolvers<void>;
}

/** A counting semaphore that serves its waiters in order. */
export class Semaphore {
  #freeCount: number;
  readonly #waiters: Line<Waiter> = new Line();

  constructor(count: number) {
    this.#freeCount = count;
  }

  /** A caller that was cancelled counts until its turn has come. */
  get waitersCount(): number {
    return this.#waiters.size;
  }

  /** Runs `task` while it holds `count` slots. @throws {@link CancelledError} when `signal` aborts before the task begins. */
  async run<T>(task: () => Promise<T>, signal?: AbortSignal, count = 1): Promise<T> {
    checkLive(signal, "the call");
    const turn = this.take(count);
    try {
      if (turn !== undefined)
        await unlessAborted(turn, signal, () => new CancelledError("the call", { cause: signal?.reason }));
    } catch (error) {
      void turn?.then(() => this.give(count));
      throw error;
    }
    try {
      return await task();
    } finally {
      this.give(count);
    }
  }

  /** Takes slots. Returns a promise only if the caller must wait. */
  take(count: number): Promise<void> | undefined {
    if (this.#waiters.size === 0 && count <= this.#freeCount) {
      this.#freeCount -= count;
      return undefined;
    }
    const waiter = { count, turn: Promise.withResolvers<void>() };
    this.#waiters.push(waiter);
    return waiter.turn.promise;
  }

  give(count: number): void {
    this.#freeCount += count;
    for (let first; (first = this.#waiters.first) !== undefined && first.count <= this.#freeCount;) {
      this.#freeCount -= first.count;
      this.#waiters.shift();
      first.turn.resolve();
    }
  }
}
