/*
 * Limits how long a loop of cached acquires blocks the event loop.
 *
 * A loop that awaits only cached locks lets no message in, so an invalidation would wait for the whole loop (measured: 1.4 s). The
 * budget counts acquires and reads the clock at intervals. When it is spent, the acquire yields.
 */
import type { Clock } from "@holdfast/environment";

/** The most cached acquires in one iteration of the event loop. */
export const CACHED_ACQUIRES_MAX = 1000;

/** The longest time slice of cached acquires, in milliseconds. It is checked only during acquires. */
export const TIME_SLICE_MS_MAX = 1;

// Reading the clock costs as much as an acquire. Doing so every 64th time keeps the overhead under 2 %.
const ACQUIRES_PER_CLOCK_READ = 64;

/** Counts the cached acquires since the last yield to the event loop. */
export class AcquireBudget {
  readonly #clock: Clock;
  #count = 0;
  #yieldedMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#yieldedMs = clock.now();
  }

  /** Counts one acquire; true when it must yield before it goes on. */
  spend(): boolean {
    this.#count += 1;
    if (this.#count >= CACHED_ACQUIRES_MAX) return true;
    return (
      this.#count % ACQUIRES_PER_CLOCK_READ === 0 && this.#clock.now() - this.#yieldedMs >= TIME_SLICE_MS_MAX
    );
  }

  /** Yields to the event loop, and resets the budget. */
  async yield(): Promise<void> {
    this.#count = 0;
    await this.#clock.yield();
    this.#yieldedMs = this.#clock.now();
  }
}
