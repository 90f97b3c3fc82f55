/* Distinguishes a bulk load from ordinary writing. Merges are deferred only during a load, because scans pay for each segment of level 0. */
import type { Cancel, Clock } from "@holdfast/environment";

/** A flush of less than 512 KiB is no sign of a load. */
const LARGE_FLUSH_BLOCKS = 128;

/** The longest time between the large flushes of a load. */
const PAUSE_MS_MAX = 3000;

/** Watches the flushes that one server records. */
export class LoadWatch {
  readonly #clock: Clock;
  readonly #onEnd: () => void;
  #flushedAtMs = Number.NEGATIVE_INFINITY;
  #cancelEnd: Cancel | undefined;

  constructor(clock: Clock, onEnd: () => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  /** True from the second large flush in a short time, until they pause. */
  get isLoading(): boolean {
    return this.#cancelEnd !== undefined;
  }

  /**
   * Notes a flush that arrived at `arrivedAtMs` and may now be recorded. The time that it waited for merges does not count as a pause of
   * the writer.
   */
  flushed(blocks: number, arrivedAtMs: number): void {
    if (blocks < LARGE_FLUSH_BLOCKS) return;
    const isSoon = arrivedAtMs - this.#flushedAtMs < PAUSE_MS_MAX;
    this.#flushedAtMs = this.#clock.now();
    if (!isSoon) return;
    this.stop();
    this.#cancelEnd = this.#clock.at(this.#flushedAtMs + PAUSE_MS_MAX, () => {
      this.#cancelEnd = undefined;
      this.#onEnd();
    });
  }

  stop(): void {
    this.#cancelEnd?.();
    this.#cancelEnd = undefined;
  }
}
