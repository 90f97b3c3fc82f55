/*
 * How late the timers of a thread are, because it computes in long turns or waits for a processor.
 *
 * One or two pauses say nothing about the next turn, so the estimate is the third greatest of the recent delays.
 */

/** So many timers are remembered: those of a few seconds, or of many more if the turns are long. */
const SAMPLES_COUNT = 32;

/** The delays that must be at least as great as the estimate. */
const RANK = 3;

/** A delay is forgotten after this long, also by a thread with few timers, in milliseconds. */
const MEMORY_MS = 30_000;

/** Shorter delays, in milliseconds, are usual and never lengthen a wait. */
const NOTED_MS = 10;

/** The greatest estimate, in milliseconds. A longer delay is a pause. */
const LATE_MS_MAX = 2000;

interface Delay {
  /** The number of its timer. */
  readonly number: number;
  readonly endedMs: number;
  lateMs: number;
}

/** The delays of one thread's timers. */
export class Lateness {
  #delays: Delay[] = [];
  #count = 0;

  /** A timer that was due at `dueMs` has fired. */
  add(dueMs: number, now: number): void {
    const [last, lateMs] = [this.#delays.at(-1), now - dueMs];
    // Timers that the same long turn has delayed count as one.
    if (last !== undefined && dueMs <= last.endedMs) {
      last.lateMs = Math.max(last.lateMs, lateMs);
      return;
    }
    this.#count += 1;
    if (lateMs >= NOTED_MS)
      this.#delays = [...this.#recent(now), { number: this.#count, endedMs: now, lateMs }];
  }

  /** The estimate, in milliseconds. */
  usualMs(now: number): number {
    if (this.#delays.length < RANK) return 0;
    this.#delays = this.#recent(now);
    const greatest = this.#delays.map(({ lateMs }) => lateMs).sort((a, b) => b - a);
    return Math.min(greatest[RANK - 1] ?? 0, LATE_MS_MAX);
  }

  #recent(now: number): Delay[] {
    return this.#delays.filter(
      ({ number, endedMs }) => this.#count - number < SAMPLES_COUNT && now - endedMs < MEMORY_MS,
    );
  }
}
