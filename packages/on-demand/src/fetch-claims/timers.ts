import { roundUp } from "../ranges.ts";

/** Deadlines are rounded up to this, so that thousands of them cause few ticks. */
const SLOT_MS = 50;

/** One deadline for each of many things. */
export class Timers<T> {
  readonly #slots: Map<number, Set<T>> = new Map();
  readonly #deadlines: Map<T, number> = new Map();
  #earliest = Infinity;

  /** No deadline is earlier than this. */
  get deadline(): number {
    return this.#earliest;
  }

  set(thing: T, deadlineMs: number): void {
    this.clear(thing);
    const slot = roundUp(deadlineMs, SLOT_MS);
    this.#slots.getOrInsertComputed(slot, () => new Set()).add(thing);
    this.#deadlines.set(thing, slot);
    this.#earliest = Math.min(this.#earliest, slot);
  }

  clear(thing: T): void {
    const slot = this.#deadlines.get(thing);
    if (slot === undefined) return;
    this.#deadlines.delete(thing);
    const things = this.#slots.get(slot);
    things?.delete(thing);
    if (things?.size === 0) this.#slots.delete(slot);
  }

  /** Takes what is due. The caller may set and clear deadlines meanwhile. */
  *due(now: number): Generator<T> {
    for (const [slot, things] of this.#slots) {
      if (slot > now) continue;
      for (const thing of things) {
        this.clear(thing);
        yield thing;
      }
    }
    this.#earliest = Infinity;
    for (const slot of this.#slots.keys()) this.#earliest = Math.min(this.#earliest, slot);
  }
}
