/*
 * Serializes local transactions that conflict on the same key, by letting each reserve the key.
 *
 * A commit invalidates all transactions that have read its key. Of many concurrent ones only one succeeds per round, so most would run out
 * of attempts. Correctness does not depend on reservations. A reservation expires, because its holder may be waiting for a later
 * transaction in the queue, for example a nested one.
 */
import { type Cancel, CancelledError, type Clock, defer, onAbort } from "@holdfast/environment/internal";

/** The timeout of a reservation. It is much longer than a commit takes. */
const RESERVATION_MS_MAX = 500;

interface KeyReservation {
  readonly begun: PromiseWithResolvers<void>;
  cancelEnd: Cancel;
}

/** The local reservations of keys in one store. */
export class KeyReservations {
  readonly #clock: Clock;
  /** Queues by key. The first entry of each holds the reservation. */
  readonly #queues: Map<string, KeyReservation[]> = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Waits for the reservation of a key, and resolves with the function that ends it.
   *
   * @param name - Names the key.
   * @throws {@link CancelledError} when `signal` aborts first.
   */
  async take(name: string, signal: AbortSignal | undefined): Promise<() => void> {
    const reservation: KeyReservation = { begun: Promise.withResolvers(), cancelEnd: () => {} };
    const queue = this.#queues.getOrInsert(name, []);
    queue.push(reservation);
    const end = (): void => this.#end(name, queue, reservation);
    const unwatch = onAbort(signal, () => {
      end();
      reservation.begun.reject(new CancelledError("the transaction", { cause: signal?.reason }));
    });
    if (queue[0] === reservation) this.#begin(name, queue, reservation);
    using _ = defer(unwatch);
    await reservation.begun.promise;
    return end;
  }

  #begin(name: string, queue: KeyReservation[], reservation: KeyReservation): void {
    reservation.cancelEnd = this.#clock.at(this.#clock.now() + RESERVATION_MS_MAX, () =>
      this.#end(name, queue, reservation),
    );
    reservation.begun.resolve();
  }

  #end(name: string, queue: KeyReservation[], reservation: KeyReservation): void {
    const index = queue.indexOf(reservation);
    if (index < 0) return;
    reservation.cancelEnd();
    queue.splice(index, 1);
    const [next] = queue;
    if (next === undefined) this.#queues.delete(name);
    else if (index === 0) this.#begin(name, queue, next);
  }
}
