import type { Clock, Logger } from "./ports.ts";

const MINUTE_MS = 60_000;

/** Limits the rate of warnings. The next warning that is written reports how many were suppressed. */
export class LogLimit {
  readonly #ports: { readonly clock: Clock; readonly log: Logger };
  readonly #perMinuteMax: number;
  #minuteStartedAt = Number.NEGATIVE_INFINITY;
  #count = 0;
  #leftOutCount = 0;

  constructor(ports: { readonly clock: Clock; readonly log: Logger }, perMinuteMax: number) {
    this.#ports = ports;
    this.#perMinuteMax = perMinuteMax;
  }

  /** Writes the warning, or counts it. */
  warn(facts: object, message: string): void {
    const now = this.#ports.clock.now();
    if (now - this.#minuteStartedAt >= MINUTE_MS) {
      this.#minuteStartedAt = now;
      this.#count = 0;
    }
    this.#count += 1;
    if (this.#count > this.#perMinuteMax) {
      this.#leftOutCount += 1;
      return;
    }
    const leftOutCount = this.#leftOutCount;
    this.#leftOutCount = 0;
    this.#ports.log.warn(leftOutCount === 0 ? facts : { ...facts, leftOutCount }, message);
  }
}
