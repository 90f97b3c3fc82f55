/*
 * What one process knows of the age of values.
 *
 * Writes of different processes have no order that a reader could know. But each write has a stamp of its own, a writer's
 * stamps grow, and a replaced value never comes back. A read is stale if it contradicts what was known before it began.
 */

/** A stamp is the number of a write times this, plus its writer. */
export const WRITERS_LIMIT = 128;

/** Remembers of each item the latest stamp, and the one that it replaced. */
export class Witness {
  /** For each item: the latest stamp, the replaced one, and the time at which both were learnt. */
  readonly #known: Uint32Array;
  readonly #writer: number;
  #writesCount = 0;
  /** Counts what was learnt. A call notes it when it begins. */
  time = 0;

  constructor(keysCount: number, writer: number) {
    this.#known = new Uint32Array(3 * keysCount);
    this.#writer = writer;
  }

  /** The stamp for the next write of this process. */
  nextStamp(): number {
    this.#writesCount += 1;
    return this.#writesCount * WRITERS_LIMIT + this.#writer;
  }

  /** Notes that a call that began at `beganAt` has read or written a stamp. False if the stamp was outdated by then. */
  saw(index: number, stamp: number, beganAt: number): boolean {
    const [known, at] = [this.#known, 3 * index];
    const latest = known[at] ?? 0;
    if (stamp === latest) return true;
    if ((known[at + 2] ?? 0) <= beganAt) {
      const replaced = known[at + 1] ?? 0;
      if (stamp === 0 || isNoLater(stamp, latest) || isNoLater(stamp, replaced)) return false;
      known[at + 1] = latest;
    }
    this.time += 1;
    known[at] = stamp;
    known[at + 2] = this.time;
    return true;
  }
}

function isNoLater(stamp: number, other: number): boolean {
  return stamp <= other && stamp % WRITERS_LIMIT === other % WRITERS_LIMIT;
}
