import { type Deferred, deferred } from "@holdfast/environment";

interface Waiter {
  readonly count: number;
  readonly turn: Deferred<void>;
  next?: Waiter;
}

/** A counting semaphore that serves its waiters in order. */
export class Slots {
  #freeCount: number;
  #first: Waiter | undefined;
  #final: Waiter | undefined;

  constructor(count: number) {
    this.#freeCount = count;
  }

  /** Takes slots. Returns a promise only if the caller must wait. */
  take(count: number): Promise<void> | undefined {
    if (this.#first === undefined && count <= this.#freeCount) {
      this.#freeCount -= count;
      return undefined;
    }
    const waiter = { count, turn: deferred<void>() };
    if (this.#final === undefined) this.#first = waiter;
    else this.#final.next = waiter;
    this.#final = waiter;
    return waiter.turn.promise;
  }

  give(count: number): void {
    this.#freeCount += count;
    while (this.#first !== undefined && this.#first.count <= this.#freeCount) {
      this.#freeCount -= this.#first.count;
      this.#first.turn.resolve();
      this.#first = this.#first.next;
    }
    if (this.#first === undefined) this.#final = undefined;
  }
}
