/* Deadlines by member. */
import type { Cancel, Clock } from "@holdfast/environment";

/** How much longer to wait for a member that has been overdue for so long, in milliseconds. */
export type Extension = (rid: bigint, overdueMs: number) => number;

/** One timer per member at most. */
export class Deadlines {
  readonly #clock: Clock;
  readonly #onPassed: (rid: bigint) => void;
  readonly #extensionMs: Extension;
  readonly #timers: Map<bigint, { readonly dueMs: number; readonly cancel: Cancel }> = new Map();
  #isClosed = false;

  /** @param extensionMs - Asked when a deadline has passed, and again after the time that it returns, until that is 0. */
  constructor(clock: Clock, onPassed: (rid: bigint) => void, extensionMs: Extension = () => 0) {
    this.#extensionMs = extensionMs;
    this.#clock = clock;
    this.#onPassed = onPassed;
  }

  /** Sets a member's deadline to `ms` from now, unless it has one. */
  arm(rid: bigint, ms: number): void {
    if (this.#isClosed || this.#timers.has(rid)) return;
    this.#set(rid, this.#clock.now() + ms);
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

  #set(rid: bigint, dueMs: number, overdueAtMs?: number): void {
    const cancel = this.#clock.at(dueMs, () => {
      const now = this.#clock.now();
      const extensionMs = this.#extensionMs(rid, now - (overdueAtMs ?? now));
      if (extensionMs > 0) return this.#set(rid, now + extensionMs, overdueAtMs ?? now);
      this.#timers.delete(rid);
      this.#onPassed(rid);
    });
    this.#timers.set(rid, { dueMs, cancel });
  }
}
