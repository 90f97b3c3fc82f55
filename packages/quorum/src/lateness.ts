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

/** How short of processor time a thread is. */
export type Starvation = "none" | "mild" | "severe";

/** The delay that counts for each grade, in milliseconds. */
const STARVING_MS = { mild: 20, severe: 50 } as const;

/** A grade begins with so many such delays among the remembered timers. Loading a program causes fewer. {@link RANK} of them prolong it. */
const STARVING_COUNT = 10;

/** A grade ends when nothing has prolonged it for so long, in milliseconds. The longest delay counts as long. */
const RECOVERY_MS = 10_000;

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
  #usualMs = 0;
  /** The delays that no later one has reached, longest first. */
  #peaks: readonly Omit<Delay, "number">[] = [];
  readonly #starvedUntilMs = { mild: Number.NEGATIVE_INFINITY, severe: Number.NEGATIVE_INFINITY };

  /** A timer that was due at `dueMs` has fired. */
  add(dueMs: number, now: number): void {
    const [last, lateMs] = [this.#delays.at(-1), now - dueMs];
    // Timers that the same long turn has delayed count as one.
    if (last !== undefined && dueMs <= last.endedMs) {
      if (lateMs <= last.lateMs) return;
      last.lateMs = lateMs;
    } else {
      this.#count += 1;
      if (lateMs < NOTED_MS) return;
      this.#delays.push({ number: this.#count, endedMs: now, lateMs });
    }
    const greater = this.#peaks.filter((peak) => peak.lateMs > lateMs && now - peak.endedMs < RECOVERY_MS);
    this.#peaks = [...greater, { endedMs: now, lateMs }];
    this.#estimate(now);
    for (const grade of ["mild", "severe"] as const) {
      const count = this.#delays.filter((delay) => delay.lateMs >= STARVING_MS[grade]).length;
      if (count >= (now < this.#starvedUntilMs[grade] ? RANK : STARVING_COUNT))
        this.#starvedUntilMs[grade] = now + RECOVERY_MS;
    }
  }

  /** The estimate, in milliseconds. */
  usualMs(now: number): number {
    const [oldest] = this.#delays;
    if (oldest !== undefined && !this.#isRecent(oldest, now)) this.#estimate(now);
    return this.#usualMs;
  }

  /** The longest recent delay, in milliseconds. */
  longestMs(now: number): number {
    return this.#peaks.find(({ endedMs }) => now - endedMs < RECOVERY_MS)?.lateMs ?? 0;
  }

  /** Other than "none" while being late is the rule. */
  starvation(now: number): Starvation {
    if (now < this.#starvedUntilMs.severe) return "severe";
    return now < this.#starvedUntilMs.mild ? "mild" : "none";
  }

  #estimate(now: number): void {
    this.#delays = this.#delays.filter((delay) => this.#isRecent(delay, now));
    const greatest = this.#delays.map(({ lateMs }) => lateMs).sort((a, b) => b - a);
    this.#usualMs = Math.min(greatest[RANK - 1] ?? 0, LATE_MS_MAX);
  }

  #isRecent({ number, endedMs }: Delay, now: number): boolean {
    return this.#count - number < SAMPLES_COUNT && now - endedMs < MEMORY_MS;
  }
}
