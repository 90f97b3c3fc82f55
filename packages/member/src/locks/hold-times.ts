/*
 * Delays the revocation of a newly granted lock until a minimum hold time has passed.
 *
 * A hand-over costs far more than a write, and a transaction needs its lock twice. The delay is safe, because the network could cause it too.
 */
import type { Cancel, Clock } from "@holdfast/environment";

/** The minimum hold time of a member's locks, in milliseconds: about half of what a hand-over takes. */
export const HOLD_TIME_MS = 10;

interface HoldTime {
  untilMs: number;
  readonly revocations: (() => void)[];
  cancelEnd?: Cancel;
}

/** The recent grants of one member. Only a hold time that delays a revocation has a timer. */
export class HoldTimes {
  readonly #clock: Clock;
  readonly #lengthMs: number;
  /** Oldest first. */
  readonly #holdTimes: Map<string, HoldTime> = new Map();

  constructor(clock: Clock, lengthMs: number) {
    this.#clock = clock;
    this.#lengthMs = lengthMs;
  }

  /** A grant has arrived. Its hold time starts at {@link usable}. */
  granted(id: string): void {
    if (this.#lengthMs === 0) return;
    const now = this.#clock.now();
    for (const [other, { untilMs }] of this.#holdTimes) {
      if (untilMs > now) break;
      this.end(other);
    }
    this.end(id);
    this.#holdTimes.set(id, { untilMs: Infinity, revocations: [] });
  }

  /** The grant has reached its users. */
  usable(id: string): void {
    const holdTime = this.#holdTimes.get(id);
    if (holdTime === undefined) return;
    holdTime.untilMs = this.#clock.now() + this.#lengthMs;
    if (holdTime.revocations.length > 0) this.#arm(id, holdTime);
  }

  /** Calls `revoke` when the lock's hold time is over, which may be now. */
  after(id: string, revoke: () => void): void {
    const holdTime = this.#holdTimes.get(id);
    if (holdTime === undefined) return revoke();
    holdTime.revocations.push(revoke);
    if (holdTime.untilMs <= this.#clock.now()) this.end(id);
    else if (holdTime.untilMs !== Infinity) this.#arm(id, holdTime);
  }

  /** Ends a hold time now. */
  end(id: string): void {
    const holdTime = this.#holdTimes.get(id);
    if (holdTime === undefined) return;
    this.#holdTimes.delete(id);
    holdTime.cancelEnd?.();
    for (const revoke of holdTime.revocations) revoke();
  }

  /** Ends all hold times now. */
  endAll(): void {
    for (const id of this.#holdTimes.keys()) this.end(id);
  }

  #arm(id: string, holdTime: HoldTime): void {
    holdTime.cancelEnd ??= this.#clock.at(holdTime.untilMs, () => this.end(id));
  }
}
