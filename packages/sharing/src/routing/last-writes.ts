/*
 * Remembers the writes of this member's last contended transaction, as a guess for the next one.
 *
 * The first attempt of a transaction on a busy counter fails whatever it reads, and only earns it a reservation of its keys. Starting
 * that attempt from a guess saves one message in three. The attempt is validated like any other.
 */
import type { Clock } from "@holdfast/environment";
import type { PastRead } from "@holdfast/item-store/internal";

/** Only a transaction that follows at once, as in a loop, gets the guess. */
const GUESS_MS = 1;

/** Holds the values that one store's next transaction may assume. */
export class LastWrites {
  readonly #clock: Clock;
  #last: { readonly values: ReadonlyMap<string, PastRead>; readonly untilMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records the values that a transaction has committed under a reservation. */
  remember(values: ReadonlyMap<string, PastRead>): void {
    this.#last = { values, untilMs: this.#clock.now() + GUESS_MS };
  }

  /** Returns the remembered values if they are still fresh, and clears them. */
  take(): ReadonlyMap<string, PastRead> | undefined {
    const last = this.#last;
    this.#last = undefined;
    return last !== undefined && this.#clock.now() < last.untilMs ? last.values : undefined;
  }
}
