/* Deadlines by member. */
import type { Cancel, Clock } from "@holdfast/environment";

/** One timer per member at most. */
export class Deadlines {
  readonly #clock: Clock;
  readonly #onPassed: (rid: bigint) => void;
  readonly #timers: Map<bigint, { readonly dueMs: number; readonly cancel: Cancel }> = new Map();
  #isClosed = false;

  constructor(clock: Clock, onPassed: (rid: bigint) => void) {
    this.#clock = clock;
    this.#onPassed = onPassed;
  }

  /** Sets a member's deadline to `ms` from now, unless it has one. */
  arm(rid: bigint, ms: number): void {
    if (this.#isClosed || this.#timers.has(rid)) return;
    const dueMs = this.#clock.now() + ms;
    const cancel = this.#clock.at(dueMs, () => {
      this.#timers.delete(rid);
      this.#onPassed(rid);
    });
    this.#timers.set(rid, { dueMs, cancel });
  }

  /** True if the member has a deadline. */
  isArmed(rid: bigint): boolean {
    return this.#timers.has(rid);
  }

  /** The members that have a deadline, each with its time. */
  *entries(): Generator<readonly [rid: bigint, dueMs: number]> {
    for (const [rid, { dueMs }] of this.#timers) yield [rid, dueMs];
  }

  /** True if no member has a deadline. */
  get isEmpty(): boolean {
    return this.#timers.size === 0;
  }

  /** Cancels a member's deadline. */
  disarm(rid: bigint): void {
    this.#timers.get(rid)?.cancel();
    this.#timers.delete(rid);
  }

  /** Cancels all deadlines and accepts no new ones. */
  close(): void {
    this.#isClosed = true;
    for (const { cancel } of this.#timers.values()) cancel();
    this.#timers.clear();
  }
}
