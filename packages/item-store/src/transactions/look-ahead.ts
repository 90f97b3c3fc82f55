/*
 * Lets a transaction commit although the items that it reads keep expiring (Z13 in docs/protocols/lifetimes.md).
 *
 * Their ends are known beforehand. So a run judges them by a time shortly after its expected commit, and takes effect at that time. No item
 * that it sees can end before, and no reader has to wait for its body. A wrong estimate costs only a further run.
 */
import { type Clock, sleep } from "@holdfast/environment/internal";
import type { SeenAlive } from "../types/lifetimes.ts";

/** Runs that outlast an item, before the next one looks ahead. A single end is no reason to wait. */
const LATE_RUNS_MIN = 2;

/** The least time that is allowed for a commit. The commit reads the body's ranges again, so it gets a part of the body's time at least. */
const MARGIN_MS_MIN = 10;
const MARGIN_PART = 0.25;

/** The margin grows slowly, because the writes of the committing member wait for its unused rest. */
const MARGIN_GROWTH = 1.5;
const MARGIN_MS_MAX = 1000;

/** The estimates of one transaction. */
export class LookAhead {
  readonly #clock: Clock;
  #lateCount = 0;
  #lastBodyMs = Infinity;
  /** The shorter of the last two bodies, so that a pause of the process does not count. */
  #bodyMs = 0;
  #marginMs = 0;
  #skipsRun = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The time by which a run that begins now judges items; undefined for the present. */
  begin(): number | undefined {
    const isAhead = this.#lateCount >= LATE_RUNS_MIN && !this.#skipsRun;
    this.#skipsRun = false;
    return isAhead ? Math.ceil(this.#clock.wallMs() + this.#bodyMs + this.#marginMs) : undefined;
  }

  /** Waits after a body that was quicker than expected. Here the wait holds up no other write. */
  async beforeCommit(fromMs: number, signal: AbortSignal | undefined): Promise<void> {
    await this.#sleepUntil(fromMs - this.#marginMs, signal);
  }

  /** A run that does not write cannot take effect later. So the next one begins at its time, and judges by the present. */
  async catchUp(fromMs: number, signal: AbortSignal | undefined): Promise<void> {
    this.#skipsRun = true;
    await this.#sleepUntil(fromMs, signal);
  }

  /** Notes a run whose writes were not committed. */
  failed(alive: SeenAlive | undefined, bodyMs: number): void {
    this.#bodyMs = Math.min(bodyMs, this.#lastBodyMs);
    this.#lastBodyMs = bodyMs;
    if (this.#clock.wallMs() < (alive?.untilMs ?? Infinity)) return;
    this.#lateCount += 1;
    if (this.#lateCount < LATE_RUNS_MIN) return;
    const wantedMs = Math.max(MARGIN_MS_MIN, MARGIN_PART * this.#bodyMs, MARGIN_GROWTH * this.#marginMs);
    this.#marginMs = Math.min(wantedMs, MARGIN_MS_MAX);
  }

  /** The wall clock may have been set back since the run began. */
  async #sleepUntil(wallMs: number, signal: AbortSignal | undefined): Promise<void> {
    const waitMs = Math.min(wallMs - this.#clock.wallMs(), this.#bodyMs + this.#marginMs);
    if (waitMs > 0) await sleep(this.#clock, waitMs, signal);
  }
}
