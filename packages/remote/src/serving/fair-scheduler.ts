/*
 * Fair turns: the clients with waiting calls begin them round-robin, each about the same amount of work in a turn. A new call thus waits for
 * one turn of each busy client, however long their queues are.
 */
import type { Clock } from "@holdfast/environment";

/** The work of one turn, in small calls. */
export const TURN_COST = 16;

/** After this much work a round yields to the event loop: the member's own heartbeats and leases depend on it. */
const ROUND_COST = 8 * TURN_COST;

/** A client with a queue. */
export interface TurnTaker {
  /** Begins its next call and returns the cost, or 0 if none can begin. It then asks for a turn again when one can. */
  beginNext(): number;
}

/** The turns of one member. */
export class FairScheduler {
  readonly #circle: Set<TurnTaker> = new Set();
  readonly #clock: Clock;
  #isDue = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  want(taker: TurnTaker): void {
    this.#circle.add(taker);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isDue || this.#circle.size === 0) return;
    this.#isDue = true;
    void this.#clock.yield().then(() => this.#round());
  }

  #round(): void {
    const unfinished: TurnTaker[] = [];
    let roundCost = 0;
    for (const taker of this.#circle) {
      if (roundCost >= ROUND_COST) break;
      this.#circle.delete(taker);
      const cost = takeTurn(taker);
      if (cost >= TURN_COST) unfinished.push(taker);
      roundCost += cost;
    }
    for (const taker of unfinished) this.#circle.add(taker);
    this.#isDue = false;
    this.#schedule();
  }
}

function takeTurn(taker: TurnTaker): number {
  let total = 0;
  while (total < TURN_COST) {
    const cost = taker.beginNext();
    if (cost === 0) break;
    total += cost;
  }
  return total;
}
