/*
 * Who transfers next: a few at a time, and of those who wait the one with the lowest rank. With the age of its snapshot as rank, one
 * large dataset does not keep the others waiting until all its snapshots are sent.
 */
import { CancelledError } from "@holdfast/environment";
import { defer, onAbort } from "@holdfast/environment/stable";

interface Waiter {
  readonly rank: number;
  /** Who came first goes first among equals. */
  readonly ticket: number;
  readonly turn: PromiseWithResolvers<void>;
}

/** Hands out turns. */
export class PriorityLimiter {
  #free: number;
  #ticket = 0;
  /** A binary heap; the waiter whose turn is next stands first. */
  readonly #waiting: Waiter[] = [];

  /** @param count - How many have a turn at the same time. */
  constructor(count: number) {
    this.#free = count;
  }

  /**
   * Runs `task` when its turn comes.
   *
   * @throws CancelledError when `signal` aborts before that.
   */
  async run<T>(rank: number, signal: AbortSignal, task: () => Promise<T>): Promise<T> {
    await this.#take(rank, signal);
    using _ = defer(() => this.#pass());
    return await task();
  }

  async #take(rank: number, signal: AbortSignal): Promise<void> {
    if (signal.aborted) throw new CancelledError("the transfer", { cause: signal.reason });
    if (this.#free > 0) {
      this.#free -= 1;
      return;
    }
    const waiter = { rank, ticket: (this.#ticket += 1), turn: Promise.withResolvers<void>() };
    this.#push(waiter);
    using _ = defer(
      onAbort(signal, () => waiter.turn.reject(new CancelledError("the transfer", { cause: signal.reason }))),
    );
    try {
      await waiter.turn.promise;
    } catch (error) {
      const place = this.#waiting.indexOf(waiter);
      // A turn that was handed over in the same moment is passed on.
      if (place < 0) this.#pass();
      else this.#remove(place);
      throw error;
    }
  }

  #pass(): void {
    const next = this.#waiting.length > 0 ? this.#remove(0) : undefined;
    if (next === undefined) this.#free += 1;
    else next.turn.resolve();
  }

  #push(waiter: Waiter): void {
    this.#waiting.push(waiter);
    this.#rise(this.#waiting.length - 1);
  }

  #remove(place: number): Waiter | undefined {
    const removed = this.#waiting[place];
    const last = this.#waiting.pop();
    if (last !== undefined && last !== removed) {
      this.#waiting[place] = last;
      this.#sink(place);
      this.#rise(place);
    }
    return removed;
  }

  #rise(start: number): void {
    let place = start;
    while (place > 0) {
      const parent = (place - 1) >> 1;
      if (!this.#swapIfBefore(place, parent)) return;
      place = parent;
    }
  }

  #sink(start: number): void {
    let place = start;
    for (;;) {
      const left = place * 2 + 1;
      const right = left + 1;
      const child = this.#isBefore(right, left) ? right : left;
      if (!this.#swapIfBefore(child, place)) return;
      place = child;
    }
  }

  #swapIfBefore(lower: number, upper: number): boolean {
    if (!this.#isBefore(lower, upper)) return false;
    const [below, above] = [this.#waiting[lower], this.#waiting[upper]];
    if (below === undefined || above === undefined) return false;
    this.#waiting[lower] = above;
    this.#waiting[upper] = below;
    return true;
  }

  #isBefore(one: number, other: number): boolean {
    const [a, b] = [this.#waiting[one], this.#waiting[other]];
    if (a === undefined || b === undefined) return false;
    return a.rank < b.rank || (a.rank === b.rank && a.ticket < b.ticket);
  }
}
