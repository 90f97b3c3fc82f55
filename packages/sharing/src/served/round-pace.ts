/*
 * Lets a round wait briefly for the transactions that reserve one key one after another.
 *
 * They arrive one round trip apart, so each would otherwise get a journal write almost for itself. That write costs the server more than
 * several round trips. A round waits only if reservations were used in the last one.
 *
 * With a synchronous device, a round never yields to the event loop. So it waits for one iteration first, in which the last round's answers
 * are sent and the requests of all members are read.
 */
import { type BlockDevice, type Clock, DONE } from "@holdfast/environment/internal";

/** The longest wait of a round. */
const WAIT_MS_MAX = 2;

/** The pace of the rounds of one store. */
export class RoundPace {
  readonly #clock: Clock;
  readonly #device: Pick<BlockDevice, "isBlocking">;
  /**
   * The number of writes to wait for: those in the last round or queued behind it. Their callers are likely to write
   * again at once.
   */
  #expectedCount = 0;
  #hasSeenReservation = false;
  #endWait: (() => void) | undefined;

  constructor(clock: Clock, device: Pick<BlockDevice, "isBlocking"> = {}) {
    this.#device = device;
    this.#clock = clock;
  }

  /** Called when a transaction has retried under its reservation. */
  reservationUsed(): void {
    this.#hasSeenReservation = true;
  }

  /** Called when a write is queued. Ends the wait once enough writes have arrived. */
  arrived(waitingCount: number): void {
    if (waitingCount >= this.#expectedCount) this.#endWait?.();
  }

  /** Called after a round. `activeCount` is the number of its writes plus the queued ones. */
  played(activeCount: number): void {
    this.#expectedCount = this.#hasSeenReservation ? activeCount : 0;
    this.#hasSeenReservation = false;
  }

  /** Resolves when the next round should begin. */
  gathered(waitingCount: number): Promise<void> {
    if (waitingCount >= this.#expectedCount)
      return this.#device.isBlocking === true ? this.#clock.yield() : DONE;
    const over = Promise.withResolvers<void>();
    this.#endWait = () => over.resolve();
    const cancel = this.#clock.at(this.#clock.now() + WAIT_MS_MAX, this.#endWait);
    return over.promise.then(cancel);
  }
}
