/*
 * What this member's last contended transaction wrote, as a guess for the next one.
 *
 * The first run of a transaction on a busy counter fails whatever it reads, and only earns its turn. Starting that run from a guess saves
 * one message in three. The run is validated like any other.
 */
import type { Clock } from "@holdfast/environment";
import type { PastRead } from "../reading/one-moment.ts";

/** Only a transaction that follows at once, as in a loop, gets the guess. */
const GUESS_MS = 1;

/** The guess of one store. */
export class LastWrites {
  readonly #clock: Clock;
  #last: { readonly values: ReadonlyMap<string, PastRead>; readonly untilMs: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** A transaction has committed these values in its turn. */
  remember(values: ReadonlyMap<string, PastRead>): void {
    this.#last = { values, untilMs: this.#clock.now() + GUESS_MS };
  }

  /** The guess, for one transaction. */
  take(): ReadonlyMap<string, PastRead> | undefined {
    const last = this.#last;
    this.#last = undefined;
    return last !== undefined && this.#clock.now() < last.untilMs ? last.values : undefined;
  }
}
