import type { Cancel, Clock } from "@holdfast/environment";

/** Calls an action after one to two periods without use. It keeps no timer while it is idle, and a use costs no system call. */
export class IdleTimer {
  readonly #clock: Clock;
  readonly #periodMs: number;
  readonly #action: () => void;
  #cancel: Cancel | undefined;
  #wasUsed = false;
  #isStopped = false;

  constructor(clock: Clock, periodMs: number, action: () => void) {
    this.#clock = clock;
    this.#periodMs = periodMs;
    this.#action = action;
  }

  use(): void {
    this.#wasUsed = true;
    if (this.#cancel === undefined && !this.#isStopped) this.#arm();
  }

  /** Stops for good. */
  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
  }

  #arm(): void {
    this.#wasUsed = false;
    this.#cancel = this.#clock.at(this.#clock.now() + this.#periodMs, () => {
      this.#cancel = undefined;
      if (this.#wasUsed) this.#arm();
      else this.#action();
    });
  }
}
