/*
 * Lets a round wait briefly for the transactions that take turns at one key.
 *
 * They arrive one round trip apart, so each would otherwise get a journal write almost for itself. That write costs the server more than
 * several round trips. A round waits only if turns were used for the last one.
 *
 * A round on a device that blocks never turns the event loop. So the loop turns once before it: the answers of the last round leave, and the
 * requests of all members are read.
 */
import { type BlockDevice, type Clock, deferred, DONE } from "@holdfast/environment/internal";

/** The longest wait of a round. */
const WAIT_MS_MAX = 2;

/** The pace of the rounds of one store. */
export class RoundPace {
  readonly #clock: Clock;
  readonly #device: Pick<BlockDevice, "isBlocking">;
  /** Writes that the last round had or left waiting. Their callers are likely to come again at once. */
  #expectedCount = 0;
  #hasSeenTurn = false;
  #endWait: (() => void) | undefined;

  constructor(clock: Clock, device: Pick<BlockDevice, "isBlocking"> = {}) {
    this.#device = device;
    this.#clock = clock;
  }

  /** A transaction has come back in its turn. */
  turnUsed(): void {
    this.#hasSeenTurn = true;
  }

  /** A write has joined those that wait. */
  arrived(waitingCount: number): void {
    if (waitingCount >= this.#expectedCount) this.#endWait?.();
  }

  /** A round is over. `activeCount` counts its writes and those that wait. */
  played(activeCount: number): void {
    this.#expectedCount = this.#hasSeenTurn ? activeCount : 0;
    this.#hasSeenTurn = false;
  }

  /** Resolves when the next round should begin. */
  gathered(waitingCount: number): Promise<void> {
    if (waitingCount >= this.#expectedCount)
      return this.#device.isBlocking === true ? this.#clock.yield() : DONE;
    const over = deferred<void>();
    this.#endWait = () => over.resolve();
    const cancel = this.#clock.at(this.#clock.now() + WAIT_MS_MAX, this.#endWait);
    return over.promise.then(cancel);
  }
}
