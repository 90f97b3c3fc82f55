/* An index of the lock table, so that the work for one member does not grow with the locks of the others. */
import type { LockEntry } from "./lock-entry.ts";

/** The locks that each member holds or waits for. */
export class LocksByMember {
  readonly #locks: Map<bigint, Set<LockEntry>> = new Map();
  #size = 0;

  /** The sum of the numbers of all members' locks. */
  get size(): number {
    return this.#size;
  }

  /** The locks of a member, as a copy. */
  of(rid: bigint): readonly LockEntry[] {
    return [...(this.#locks.get(rid) ?? [])];
  }

  /** Notes that a member holds a lock or waits for it. */
  add(rid: bigint, lock: LockEntry): void {
    const locks = this.#locks.getOrInsertComputed(rid, () => new Set());
    if (!locks.has(lock)) this.#size += 1;
    locks.add(lock);
  }

  /** Forgets a member's lock, unless the member still holds it or waits for it. */
  prune(rid: bigint, lock: LockEntry): void {
    if (lock.holders.has(rid) || lock.requests.some((request) => request.rid === rid)) return;
    const locks = this.#locks.get(rid);
    if (locks?.delete(lock) === true) this.#size -= 1;
    if (locks?.size === 0) this.#locks.delete(rid);
  }
}
