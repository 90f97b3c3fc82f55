/*
 * Lets a member use a lock that it has fetched for a moment before a revocation takes it away.
 *
 * A hand-over costs far more than a write, and a transaction needs its lock twice. The delay is safe, because the network could cause it too.
 */
import type { Cancel, Clock } from "@holdfast/environment";

/** The tenure of a member's locks, in milliseconds: about half of what a hand-over takes. */
export const TENURE_MS = 10;

interface Tenure {
  untilMs: number;
  readonly revocations: (() => void)[];
  cancelEnd?: Cancel;
}

/** The recent grants of one member. Only a tenure that delays a revocation has a timer. */
export class Tenures {
  readonly #clock: Clock;
  readonly #lengthMs: number;
  /** Oldest first. */
  readonly #tenures: Map<string, Tenure> = new Map();

  constructor(clock: Clock, lengthMs: number) {
    this.#clock = clock;
    this.#lengthMs = lengthMs;
  }

  /** A grant has arrived. Its time runs from {@link usable}. */
  granted(id: string): void {
    if (this.#lengthMs === 0) return;
    const now = this.#clock.now();
    for (const [other, { untilMs }] of this.#tenures) {
      if (untilMs > now) break;
      this.end(other);
    }
    this.end(id);
    this.#tenures.set(id, { untilMs: Infinity, revocations: [] });
  }

  /** The grant has reached its users. */
  usable(id: string): void {
    const tenure = this.#tenures.get(id);
    if (tenure === undefined) return;
    tenure.untilMs = this.#clock.now() + this.#lengthMs;
    if (tenure.revocations.length > 0) this.#arm(id, tenure);
  }

  /** Calls `revoke` when the lock's tenure is over, which may be now. */
  after(id: string, revoke: () => void): void {
    const tenure = this.#tenures.get(id);
    if (tenure === undefined) return revoke();
    tenure.revocations.push(revoke);
    if (tenure.untilMs <= this.#clock.now()) this.end(id);
    else if (tenure.untilMs !== Infinity) this.#arm(id, tenure);
  }

  /** Ends a tenure now. */
  end(id: string): void {
    const tenure = this.#tenures.get(id);
    if (tenure === undefined) return;
    this.#tenures.delete(id);
    tenure.cancelEnd?.();
    for (const revoke of tenure.revocations) revoke();
  }

  /** Ends all tenures now. */
  endAll(): void {
    for (const id of this.#tenures.keys()) this.end(id);
  }

  #arm(id: string, tenure: Tenure): void {
    tenure.cancelEnd ??= this.#clock.at(tenure.untilMs, () => this.end(id));
  }
}
