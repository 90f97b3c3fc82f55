import { doublingPause } from "@holdfast/environment/stable";

/** Changes of the server that are allowed without a pause. After that, the enforced pause grows. */
const FLAP_FREE_COUNT = 16;
/** One change is forgotten per this time: at worst 4,096 terms last 14 days. */
const FLAP_CALM_MS = 300_000;
const FLAP_HOLD_MIN_MS = 100;

/**
 * The enforced pause between two servers. It is zero until servers change too often, and then doubles with each change up to a limit. One
 * change is forgotten every five minutes, so an isolated change never waits.
 */
export class FlapHold {
  readonly #maxMs: number;
  #level = 0;
  #changedAt: number;
  #until: number;

  /** @param maxMs - The longest hold, in milliseconds. */
  constructor(maxMs: number, now: number) {
    this.#maxMs = maxMs;
    this.#changedAt = now;
    this.#until = now;
  }

  /** No campaign before this time. */
  get until(): number {
    return this.#until;
  }

  /** There is a new server. */
  count(now: number): void {
    this.#level = Math.max(0, this.#level - (now - this.#changedAt) / FLAP_CALM_MS) + 1;
    this.#changedAt = now;
    const excess = this.#level - FLAP_FREE_COUNT;
    const holdMs = excess <= 0 ? 0 : doublingPause(excess + 1, FLAP_HOLD_MIN_MS, this.#maxMs);
    this.#until = now + holdMs;
  }
}
