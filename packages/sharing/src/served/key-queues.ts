/*
 * The queues in which shipped operations wait for their keys (D19).
 *
 * An entry holds all its names at once or none, so no two entries wait for each other. Names go to entries in the order of arrival. But an
 * entry may be blocked by a transaction whose body waits for a later entry. So a passing entry takes free names ahead of blocked entries.
 */
import type { Deferred } from "@holdfast/environment";

/** "in-order" waits for all earlier entries that share a name with it. "passing" waits only for the holders of its names. */
export type Queueing = "in-order" | "passing";

/** One operation in the queues. */
export interface KeyPlace {
  readonly names: readonly string[];
  readonly queueing: Queueing;
  /** Resolves when the entry gets its names. Undefined once it has them. */
  ready: Deferred<void> | undefined;
}

/** The holders of names, and the entries that wait for them. */
export class KeyQueues {
  readonly #holders: Map<string, KeyPlace> = new Map();
  /** For each name, the waiting entries in order of arrival. Empty sets are removed. */
  readonly #waiters: Map<string, Set<KeyPlace>> = new Map();

  get isEmpty(): boolean {
    return this.#holders.size === 0;
  }

  /** True if an entry holds this name or waits for it. */
  has(name: string): boolean {
    return this.#holders.has(name) || this.#waiters.has(name);
  }

  holderOf(name: string): KeyPlace | undefined {
    return this.#holders.get(name);
  }

  enter(names: readonly string[], queueing: Queueing): KeyPlace {
    const place: KeyPlace = { names, queueing, ready: undefined };
    if (this.#tryGrant(place, queueing)) return place;
    place.ready = Promise.withResolvers();
    for (const name of names) this.#waiters.getOrInsertComputed(name, () => new Set()).add(place);
    return place;
  }

  /** Removes an entry that holds its names. Idempotent. */
  leave(place: KeyPlace): void {
    const wanted: string[] = [];
    for (const name of place.names) {
      if (this.#holders.get(name) !== place) continue;
      this.#holders.delete(name);
      if (this.#waiters.has(name)) wanted.push(name);
    }
    if (wanted.length > 0) this.#handOn(wanted);
  }

  /**
   * Grants freed names to waiters. Entries that are next in all their queues go first, so that passing entries do not
   * starve them.
   */
  #handOn(freed: readonly string[]): void {
    for (const first of new Set(freed.flatMap((name) => this.#firstWaiterOf(name) ?? [])))
      this.#tryGrant(first, "in-order");
    const tried = new Set<KeyPlace>();
    for (const name of freed) {
      for (const waiter of this.#waiters.get(name) ?? []) {
        if (this.#holders.has(name)) break;
        if (!tried.has(waiter)) this.#tryGrant(waiter, waiter.queueing);
        tried.add(waiter);
      }
    }
  }

  #tryGrant(place: KeyPlace, queueing: Queueing): boolean {
    const { names } = place;
    for (const name of names) {
      if (this.#holders.has(name)) return false;
      if (queueing === "in-order" && (this.#firstWaiterOf(name) ?? place) !== place) return false;
    }
    for (const name of names) {
      this.#holders.set(name, place);
      const waiters = this.#waiters.get(name);
      if (waiters?.delete(place) === true && waiters.size === 0) this.#waiters.delete(name);
    }
    place.ready?.resolve();
    place.ready = undefined;
    return true;
  }

  #firstWaiterOf(name: string): KeyPlace | undefined {
    return this.#waiters.get(name)?.values().next().value;
  }
}
