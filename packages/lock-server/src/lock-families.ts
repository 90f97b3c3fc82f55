/*
 * Locks that stand for parts of another lock. The parts of one split exclude the whole lock and the parts of every other split, but not
 * each other. A part's name says where it belongs, so a new server needs nothing beyond the reports of the holders.
 */
import type { LockRange } from "@holdfast/lock-protocol";
import type { LockEntry } from "./lock-entry.ts";

/** Where a part belongs. */
export interface LockPart {
  readonly whole: LockRange;
  /** Equal for parts that may be held together. */
  readonly split: bigint;
}

/** A lock of which members hold parts. */
export interface SplitLock {
  readonly whole: LockRange;
  readonly partCount: number;
}

const NONE: readonly LockEntry[] = [];

/** The parts in one lock table. */
export class LockFamilies {
  readonly #locks: ReadonlyMap<string, LockEntry>;
  readonly #parts: Map<LockEntry, LockPart> = new Map();
  readonly #byWhole: Map<string, { readonly whole: LockRange; readonly parts: Set<LockEntry> }> = new Map();

  constructor(locks: ReadonlyMap<string, LockEntry>) {
    this.#locks = locks;
  }

  /** A part has entered the table. */
  add(lock: LockEntry, part: LockPart): void {
    const family = this.#byWhole.getOrInsertComputed(part.whole.id, () => ({
      whole: part.whole,
      parts: new Set(),
    }));
    family.parts.add(lock);
    this.#parts.set(lock, part);
  }

  /** A lock has left the table. */
  delete(lock: LockEntry): void {
    const id = this.#parts.get(lock)?.whole.id;
    if (id === undefined) return;
    const parts = this.#byWhole.get(id)?.parts;
    this.#parts.delete(lock);
    parts?.delete(lock);
    if (parts?.size === 0) this.#byWhole.delete(id);
  }

  /** A lock's whole and all its parts; none if it has no parts. */
  familyOf(lock: LockEntry): readonly LockEntry[] {
    const family = this.#byWhole.get((this.#parts.get(lock)?.whole ?? lock.range).id);
    if (family === undefined) return NONE;
    const whole = this.#locks.get(family.whole.id);
    return whole === undefined ? [...family.parts] : [whole, ...family.parts];
  }

  /** The locks that no member may hold when this one is granted. */
  excludedBy(lock: LockEntry): readonly LockEntry[] {
    const split = this.#parts.get(lock)?.split;
    return this.familyOf(lock).filter((other) => this.#parts.get(other)?.split !== split);
  }

  /** The locks of which parts are held. */
  list(): readonly SplitLock[] {
    return [...this.#byWhole.values()]
      .map(({ whole, parts }) => ({
        whole,
        partCount: [...parts].filter(({ holders }) => holders.size > 0).length,
      }))
      .filter(({ partCount }) => partCount > 0);
  }
}
