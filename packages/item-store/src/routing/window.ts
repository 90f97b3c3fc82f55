/*
 * Limits the unanswered operations of a member by handing out numbers (D16).
 *
 * Some numbers are reserved for transactions that have their turn, and for the writes that these wait for. Operations that wait for that turn to end could otherwise take them all.
 */
import { Line } from "@holdfast/environment/internal";
import { SLOTS_PER_MEMBER } from "../ports/slots.ts";

const RESERVED_COUNT = 16;

type Waiter = (slot: number) => void;

/** The numbers 0 … {@link SLOTS_PER_MEMBER} − 1. */
export class Window {
  /** A stack: few numbers are ever used while few operations overlap. */
  readonly #free: number[] = Array.from({ length: SLOTS_PER_MEMBER }, (_, slot) => slot).toReversed();
  readonly #urgent: Line<Waiter> = new Line();
  readonly #ordinary: Line<Waiter> = new Line();

  /** A number, if nobody waits for one and it need not be a reserved one. */
  tryTake(): number | undefined {
    return this.#free.length > RESERVED_COUNT ? this.#free.pop() : undefined;
  }

  /** Waits for a number. */
  take(priority: "urgent" | "ordinary"): Promise<number> {
    return new Promise((resolve) => {
      (priority === "urgent" ? this.#urgent : this.#ordinary).push(resolve);
      this.#admit();
    });
  }

  /** Returns a number. */
  put(slot: number): void {
    // Nobody waits while unreserved numbers are free.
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
