/*
 * Whether a volume is still: no process writes to it, and nothing asks this member for anything (docs/protocols/election.md).
 *
 * The upkeep of a member looks for what others have written, and for peers that fall silent while they are needed. A still volume has
 * neither, so its upkeep waits without a timer. Liveness only: leases and checks do not ask this class.
 */
import type { Cancel, Clock } from "@holdfast/environment";

/** Calls `onLook` once a second, with true if any process may have written to the device since the call before. */
export type WatchWrites = (onLook: (isWritten: boolean) => void) => Cancel;

/** After so many looks without a write or a request, a volume is still. */
const STILL_LOOKS = 2;

/** The stillness of a volume, as one member sees it. */
export class Stillness {
  /** Ends the looks. */
  readonly close: Cancel;
  readonly #clock: Pick<Clock, "at" | "now">;
  readonly #waiting: Set<() => void> = new Set();
  /** Every opening writes. Looks that have not shown that are blind, and count for nothing. */
  #quietLooks = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, "at" | "now">, watchWrites: WatchWrites) {
    this.#clock = clock;
    this.close = watchWrites((isWritten) => {
      if (isWritten) this.stir();
      this.#quietLooks = isWritten ? 0 : this.#quietLooks + 1;
    });
  }

  get isStill(): boolean {
    return this.#quietLooks >= STILL_LOOKS;
  }

  /** Something has happened, or is about to. */
  stir(): void {
    if (this.#quietLooks <= 0) return;
    this.#quietLooks = 0;
    for (const action of this.#waiting) {
      this.#waiting.delete(action);
      action();
    }
  }

  /** Calls `action` once, when a still volume is stirred. */
  onceStirred(action: () => void): Cancel {
    this.#waiting.add(action);
    return () => void this.#waiting.delete(action);
  }

  /** As the method of a clock. An action that falls due while the volume is still waits until it is stirred. */
  at(deadlineMs: number, action: () => void): Cancel {
    let cancel = this.#clock.at(deadlineMs, () => {
      if (this.isStill) cancel = this.onceStirred(() => (cancel = this.#clock.at(this.#clock.now(), action)));
      else action();
    });
    return () => cancel();
  }
}
