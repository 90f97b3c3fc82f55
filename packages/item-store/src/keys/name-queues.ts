/*
 * One first-in, first-out queue per name. An entry joins all its queues at once, so no two entries wait for each other.
 */
import type { Deferred } from "@holdfast/environment";

/** An entry of the queues. */
export interface QueuePlace<T> {
  readonly item: T;
  readonly names: string[];
  /** Resolves when the entry is first in all its queues. Undefined if it never had to wait. */
  ready: Deferred<void> | undefined;
  /** The number of queues in which this entry still waits behind another one. */
  blockedCount: number;
  /** The entries directly behind this entry, one for each of its queues that has one. */
  readonly next: QueuePlace<T>[];
}

/** Queues by name. Each call takes time in proportion to the names of its entries. */
export class NameQueues<T> {
  readonly #last: Map<string, QueuePlace<T>> = new Map();

  /** True if the queue of this name has an entry. */
  has(name: string): boolean {
    return this.#last.has(name);
  }

  /** Appends an entry to the queues of `names`, which are distinct. */
  enter(names: readonly string[], item: T): QueuePlace<T> {
    const place: QueuePlace<T> = { item, names: [...names], ready: undefined, blockedCount: 0, next: [] };
    for (const name of names) {
      const before = this.#last.get(name);
      this.#last.set(name, place);
      if (before === undefined) continue;
      before.next.push(place);
      place.blockedCount += 1;
    }
    if (place.blockedCount > 0) place.ready = Promise.withResolvers();
    return place;
  }

  /** Removes an entry that is first in all its queues. Idempotent. */
  leave(place: QueuePlace<T>): void {
    for (const name of place.names) if (this.#last.get(name) === place) this.#last.delete(name);
    for (const next of place.next.splice(0)) {
      next.blockedCount -= 1;
      if (next.blockedCount === 0) next.ready?.resolve();
    }
  }

  /** The last entry in the queue of this name. */
  lastOf(name: string): QueuePlace<T> | undefined {
    return this.#last.get(name);
  }

  /**
   * Adds an already queued entry to the end of the further queues `names`. Returns false, and changes nothing, if
   * another entry waits behind it, or is the last in one of those queues.
   */
  widen(place: QueuePlace<T>, names: readonly string[]): boolean {
    if (place.next.length > 0) return false;
    for (const name of names) if ((this.#last.get(name) ?? place) !== place) return false;
    for (const name of names) {
      if (this.#last.has(name)) continue;
      this.#last.set(name, place);
      place.names.push(name);
    }
    return true;
  }
}
