/*
 * Reservations at the server: after a conflict, a transaction's keys are reserved for its next attempt (D19).
 *
 * Every shipped write goes through the queues of its keys. A reservation is a queue entry that holds its keys for a limited time.
 * Correctness does not depend on reservations, and they hold no lock.
 */
import { type Cancel, type Clock, doublingPause } from "@holdfast/environment/internal";
import { type Key, type KeyRange, rangeHas } from "@holdfast/wire-format/internal";
import { ALL_KEYS, hullOf, KEPT_MS_MAX } from "@holdfast/item-store/internal";
import { type KeyPlace, KeyQueues } from "./key-queues.ts";

/** Length of a reservation after the first failure: enough for a round trip on a busy machine. It doubles with each further one. */
const KEPT_MS_MIN = 50;

/** The maximum number of remembered guarded ranges. A queue whose range was forgotten guards its whole lock range. */
const GUARDED_MAX = 1024;

/** The facts about an operation that decide what it waits for. */
export interface Arrival {
  readonly rid: bigint;
  /** True if the operation may get a reservation, and so hold its keys for long. */
  readonly mayKeep: boolean;
  readonly outerReservations: readonly bigint[] | undefined;
}

interface KeyReservation {
  readonly rid: bigint;
  readonly place: KeyPlace;
  readonly cancelEnd: Cancel;
}

/** The key queues and reservations of one store. */
export class KeptKeys {
  readonly queues: KeyQueues = new KeyQueues();
  readonly #clock: Clock;
  readonly #slowdown: () => number;
  readonly #reservations: Map<bigint, KeyReservation> = new Map();
  /** For each queue of writes to a lock range, the range of keys that it guards while it has an entry. */
  readonly #guarded: Map<string, KeyRange> = new Map();
  #lastReservation = 0n;

  constructor(clock: Clock, slowdown: () => number) {
    this.#slowdown = slowdown;
    this.#clock = clock;
  }

  /**
   * Returns the name of the queue that holds back writes to a lock range, for a transaction that needs `range` to stay
   * unchanged.
   */
  guard(lockName: string, range: KeyRange): string {
    const name = writersOf(lockName);
    if (this.#guarded.size >= GUARDED_MAX) this.#guarded.clear();
    this.#guarded.set(
      name,
      this.queues.has(name) ? hullOf(this.#guarded.get(name) ?? ALL_KEYS, range) : range,
    );
    return name;
  }

  /** The name of the queue from {@link guard}, if it is in use and, when `key` is given, guards that key. */
  guardOf(lockName: string, key: Key | undefined): string | undefined {
    const name = writersOf(lockName);
    if (!this.queues.has(name)) return undefined;
    return key === undefined || rangeHas(this.#guarded.get(name) ?? ALL_KEYS, key) ? name : undefined;
  }

  /**
   * Queues an operation. If a transaction's body waits for it, it runs within that transaction's reservation, and
   * overtakes waiting operations.
   */
  enter(names: readonly string[], { rid, mayKeep, outerReservations = [] }: Arrival): KeyPlace {
    const outer: (KeyPlace | undefined)[] = [];
    for (const reservation of outerReservations) {
      const kept = this.#reservations.get(reservation);
      if (kept?.rid === rid) outer.push(kept.place);
    }
    if (outer.length === 0) return this.queues.enter(names, mayKeep ? "in-order" : "passing");
    const others = names.filter((name) => !outer.includes(this.queues.holderOf(name)));
    return this.queues.enter(others, "passing");
  }

  /** Reserves the keys that `place` holds for a member, and returns the id of the reservation. */
  keep(place: KeyPlace, rid: bigint, failureCount: number): bigint {
    this.#lastReservation += 1n;
    const reservation = this.#lastReservation;
    const endMs =
      this.#clock.now() + this.#slowdown() * doublingPause(failureCount + 1, KEPT_MS_MIN, KEPT_MS_MAX);
    this.#reservations.set(reservation, {
      rid,
      place,
      cancelEnd: this.#clock.at(endMs, () => this.#end(reservation, rid)),
    });
    return reservation;
  }

  /** Redeems a member's reservation, and returns its queue entry. Undefined if the reservation has expired. */
  resume(reservation: bigint | undefined, rid: bigint): KeyPlace | undefined {
    const kept = reservation === undefined ? undefined : this.#reservations.get(reservation);
    if (reservation === undefined || kept?.rid !== rid) return undefined;
    kept.cancelEnd();
    this.#reservations.delete(reservation);
    return kept.place;
  }

  /** Ends all reservations. */
  endAll(): void {
    for (const [reservation, { rid }] of this.#reservations) this.#end(reservation, rid);
  }

  #end(reservation: bigint, rid: bigint): void {
    const place = this.resume(reservation, rid);
    if (place !== undefined) this.queues.leave(place);
  }
}

function writersOf(lockName: string): string {
  return `${lockName}w`;
}
