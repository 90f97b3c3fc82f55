/*
 * Limits the operations that a member has in flight, by handing out slot numbers (D16).
 *
 * Some slots are kept for transactions that hold a reservation of keys, and for the writes that these wait for. Otherwise operations that
 * wait for the reservation to end could take all slots.
 */
import { Line } from "@holdfast/environment/internal";
import { SLOTS_PER_MEMBER } from "@holdfast/item-store/internal";

const RESERVED_COUNT = 16;

type Waiter = (slot: number) => void;

/** A pool of the slot numbers 0 … {@link SLOTS_PER_MEMBER} − 1. */
export class Window {
  /** A stack, so that only a few distinct slots are ever used while concurrency is low. */
  readonly #free: number[] = Array.from({ length: SLOTS_PER_MEMBER }, (_, slot) => slot).toReversed();
  readonly #urgent: Line<Waiter> = new Line();
  readonly #ordinary: Line<Waiter> = new Line();

  /** Takes a slot without waiting. Undefined if only the slots for urgent operations are left. */
  tryTake(): number | undefined {
    return this.#free.length > RESERVED_COUNT ? this.#free.pop() : undefined;
  }

  /** Waits for a free slot. */
  take(priority: "urgent" | "ordinary"): Promise<number> {
    return new Promise((resolve) => {
      (priority === "urgent" ? this.#urgent : this.#ordinary).push(resolve);
      this.#admit();
    });
  }

  /** Releases a slot. */
  put(slot: number): void {
    // There can be waiters only if no ordinary slot was free before.
    if (this.#free.push(slot) <= RESERVED_COUNT + 1) this.#admit();
  }

  #admit(): void {
    const slot = this.#free.at(-1);
    if (slot === undefined) return;
    const waiter =
      this.#urgent.shift() ?? (this.#free.length > RESERVED_COUNT ? this.#ordinary.shift() : undefined);
    if (waiter === undefined) return;
    this.#free.pop();
    waiter(slot);
  }
}
