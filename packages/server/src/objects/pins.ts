/*
 * Which members have which objects open. Pins are in memory, so opening an object needs no commit.
 *
 * A new server counts every object as pinned until each recorded member has reported its pins or is gone (O6).
 */
import { OBJECT_PINS_MAX, type ObjectPin, ObjectRefusal } from "@holdfast/object-store/internal";
import { RefusedError } from "../refusals.ts";

/** The pins at one server. */
export class Pins {
  /** For each member, the object of each pin. */
  readonly #members: Map<bigint, Map<number, number>> = new Map();
  /** For each object, the number of its pins. */
  readonly #objects: Map<number, number> = new Map();
  /**
   * The members that have not reported their pins, each with the pins that it has released meanwhile. A release may arrive before the
   * report.
   */
  readonly #unreported: Map<bigint, Set<number>> = new Map();

  /** True once all pins are known. */
  get isComplete(): boolean {
    return this.#unreported.size === 0;
  }

  /** True if an object has a known pin. */
  has(object: number): boolean {
    return this.#objects.has(object);
  }

  /** Notes that a member may hold pins of a former server. */
  expect(rid: bigint): void {
    this.#unreported.set(rid, new Set());
  }

  isExpected(rid: bigint): boolean {
    return this.#unreported.has(rid);
  }

  /** Takes a report, if it is still expected. */
  report(rid: bigint, pins: readonly ObjectPin[]): void {
    const givenUp = this.#unreported.get(rid);
    if (givenUp === undefined) return;
    for (const pin of pins) if (!givenUp.has(pin.pin)) this.#add(rid, pin);
    this.#unreported.delete(rid);
  }

  /** @throws {@link RefusedError} when the member has too many; RangeError when the number pins another object. */
  add(rid: bigint, { pin, object }: ObjectPin): void {
    const held = this.#members.get(rid);
    if ((held?.get(pin) ?? object) !== object) throw new RangeError(`pin ${pin} is in use`);
    if ((held?.size ?? 0) >= OBJECT_PINS_MAX)
      throw new RefusedError(ObjectRefusal.tooManyPins, `a member has at most ${OBJECT_PINS_MAX} pins`);
    this.#add(rid, { pin, object });
  }

  /** Removes pins, and returns the objects that have lost their last one. */
  remove(rid: bigint, pins: Iterable<number>): readonly number[] {
    const [held, givenUp] = [this.#members.get(rid), this.#unreported.get(rid)];
    const released: number[] = [];
    for (const pin of pins) {
      // Beyond the limit a stale pin may stay until its member leaves, which only delays freeing.
      if (givenUp !== undefined && givenUp.size < 2 * OBJECT_PINS_MAX) givenUp.add(pin);
      const object = held?.get(pin);
      if (object === undefined) continue;
      held?.delete(pin);
      this.#count(object, -1);
      if (!this.has(object)) released.push(object);
    }
    return released;
  }

  removeMember(rid: bigint): void {
    this.#unreported.delete(rid);
    for (const object of this.#members.get(rid)?.values() ?? []) this.#count(object, -1);
    this.#members.delete(rid);
  }

  #add(rid: bigint, { pin, object }: ObjectPin): void {
    const held = this.#members.get(rid) ?? new Map<number, number>();
    if (held.has(pin)) return;
    this.#members.set(rid, held.set(pin, object));
    this.#count(object, 1);
  }

  #count(object: number, sign: 1 | -1): void {
    const count = (this.#objects.get(object) ?? 0) + sign;
    if (count === 0) this.#objects.delete(object);
    else this.#objects.set(object, count);
  }
}
