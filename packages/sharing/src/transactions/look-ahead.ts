/*
 * Lets a transaction commit although the items that it reads keep expiring (Z13 in docs/internals/protocols/lifetimes.md).
 *
 * Expiry times are known in advance. So an attempt evaluates them at a time shortly after its expected commit, and takes effect at that
 * time. No item that it sees can expire earlier, and no reader has to wait for its body. A wrong estimate costs only another attempt.
 */
import { type Clock, sleep } from "@holdfast/environment/internal";
import type { SeenAlive } from "@holdfast/item-store/internal";

/**
 * Looking ahead starts after this many attempts have failed because an item expired. A single expiry does not justify
 * the delay.
 */
const LATE_RUNS_MIN = 2;

/** The least time that is allowed for a commit. The commit reads the body's ranges again, so it gets a part of the body's time at least. */
const MARGIN_MS_MIN = 10;
const MARGIN_PART = 0.25;

/** The margin grows slowly, because the writes of the committing member wait for any part of it that the commit does not use. */
const MARGIN_GROWTH = 1.5;
const MARGIN_MS_MAX = 1000;

/** Estimates the commit time for the attempts of one transaction. */
export class LookAhead {
  readonly #clock: Clock;
  #lateCount = 0;
  #lastBodyMs = Infinity;
  /** The shorter of the body's last two durations, so that a pause of the process does not distort the estimate. */
  #bodyMs = 0;
  #marginMs = 0;
  #skipsRun = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The future time at which the next attempt evaluates expiry; undefined if it uses the current time. */
  begin(): number | undefined {
    const isAhead = this.#lateCount >= LATE_RUNS_MIN && !this.#skipsRun;
    this.#skipsRun = false;
    return isAhead ? Math.ceil(this.#clock.wallMs() + this.#bodyMs + this.#marginMs) : undefined;
  }

  /** Waits after a body that was quicker than expected. Here the wait holds up no other write. */
  async beforeCommit(fromMs: number, signal: AbortSignal | undefined): Promise<void> {
    await this.#sleepUntil(fromMs - this.#marginMs, signal);
  }

  /**
   * Waits until `fromMs` after a read-only attempt, which cannot take effect in the future. The next attempt then uses
   * the current time.
   */
  async catchUp(fromMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.#skipsRun = true;
    await this.#sleepUntil(fromMs, signal);
  }

  /** Updates the estimates after an attempt whose writes were not committed. */
  failed(alive: SeenAlive | undefined, bodyMs: number): void {
    this.#bodyMs = Math.min(bodyMs, this.#lastBodyMs);
    this.#lastBodyMs = bodyMs;
    if (this.#clock.wallMs() < (alive?.untilMs ?? Infinity)) return;
    this.#lateCount += 1;
    if (this.#lateCount < LATE_RUNS_MIN) return;
    const wantedMs = Math.max(MARGIN_MS_MIN, MARGIN_PART * this.#bodyMs, MARGIN_GROWTH * this.#marginMs);
    this.#marginMs = Math.min(wantedMs, MARGIN_MS_MAX);
  }

  /** The wait is capped, because the wall clock may have been set back since the attempt began. */
  async #sleepUntil(wallMs: number, signal: AbortSignal | undefined): Promise<void> {
    const waitMs = Math.min(wallMs - this.#clock.wallMs(), this.#bodyMs + this.#marginMs);
    if (waitMs > 0) await sleep(this.#clock, waitMs, signal);
  }
}
