import { CancelledError } from "../errors/holdfast-error.ts";
import { checkLive } from "../arguments/arguments.ts";
import { unlessAborted } from "./on-abort.ts";

interface Waiter {
  readonly count: number;
  readonly turn: PromiseWithResolvers<void>;
  next?: Waiter;
}

/** A counting semaphore that serves its waiters in order. */
export class Semaphore {
  #freeCount: number;
  #waitersCount = 0;
  #first: Waiter | undefined;
  #final: Waiter | undefined;

  constructor(count: number) {
    this.#freeCount = count;
  }

  /** A caller that was cancelled counts until its turn has come. */
  get waitersCount(): number {
    return this.#waitersCount;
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
    if (this.#first === undefined && count <= this.#freeCount) {
      this.#freeCount -= count;
      return undefined;
    }
    const waiter = { count, turn: Promise.withResolvers<void>() };
    if (this.#final === undefined) this.#first = waiter;
    else this.#final.next = waiter;
    this.#final = waiter;
    this.#waitersCount += 1;
    return waiter.turn.promise;
  }

  give(count: number): void {
    this.#freeCount += count;
    while (this.#first !== undefined && this.#first.count <= this.#freeCount) {
      this.#freeCount -= this.#first.count;
      this.#waitersCount -= 1;
      this.#first.turn.resolve();
      this.#first = this.#first.next;
    }
    if (this.#first === undefined) this.#final = undefined;
  }
}
