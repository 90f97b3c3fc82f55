import { doubledPause } from "@holdfast/environment/stable";
import type { SessionTiming } from "./timing.ts";

/** So many attempts follow each other closely while a server is expected. */
const HURRIED_ATTEMPTS = 32;

/** Their pause, in shortest pauses. Each attempt reads the volume, and more of them take the processor from the server that they wait for. */
const HURRIED_FACTOR = 3;

/**
 * The delay before the next dial. It doubles by default, and resets only after a server has accepted a greeting, so that refused
 * connections do not spin. Random jitter keeps members from dialling at the same time.
 */
export class Backoff {
  readonly #timing: SessionTiming;
  #nextMs: number;
  #hurriedCount = 0;

  constructor(timing: SessionTiming) {
    this.#timing = timing;
    this.#nextMs = timing.reconnectMinMs;
  }

  /** A server accepted our greeting. */
  accepted(): void {
    this.#hurriedCount = 0;
    this.#nextMs = this.#timing.reconnectMinMs;
  }

  /** A server is about to begin. A doubling pause would oversleep that by as long as it takes. */
  hurry(): void {
    this.#hurriedCount = HURRIED_ATTEMPTS;
  }

  /** Milliseconds to wait before the next attempt; `random` is uniform in 0 … 2^32−1. */
  next(random: number): number {
    const ms = this.#hurriedCount > 0 ? this.#timing.reconnectMinMs * HURRIED_FACTOR : this.#nextMs;
    if (this.#hurriedCount > 0) this.#hurriedCount -= 1;
    else this.#nextMs = doubledPause(ms, this.#timing.reconnectMaxMs);
    return ms / 2 + (ms / 2) * (random / 2 ** 32);
  }
}
