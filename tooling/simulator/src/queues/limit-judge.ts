/* Judges the limits of a queue by what its workers do, and by the time of the world. */
import type { RateLimit } from "@holdfast/job-queue/internal";

/** Low enough that each is reached often. */
export const LIMITS: { readonly concurrency: number; readonly rateLimit: RateLimit } = {
  concurrency: 3,
  rateLimit: { max: 5, durationMs: 250 },
};

/** What the judges of a queue know of the run. */
export interface Court {
  readonly complain: (message: string) => void;
  nowMs(): number;
  /** False once a wall clock has jumped. No rule about times holds then. */
  hasTrueClocks(): boolean;
  /** False if a worker has ended, so that others may take its jobs. */
  isAlive(worker: string): boolean;
}

/** The limits are set before the first step. */
export class LimitJudge {
  readonly #court: Court;
  readonly #heldCounts: Map<string, number> = new Map();
  readonly #startsMs: number[] = [];
  #heldUntilMs = -Infinity;

  constructor(court: Court) {
    this.#court = court;
  }

  /** A handler begins now. */
  begin(): void {
    const [{ max, durationMs }, nowMs] = [LIMITS.rateLimit, this.#court.nowMs()];
    const spanMs = nowMs - (this.#startsMs.at(-max) ?? -Infinity);
    this.#startsMs.push(nowMs);
    if (spanMs < durationMs && this.#court.hasTrueClocks())
      this.#court.complain(`${max + 1} jobs began within ${Math.floor(spanMs)} ms`);
  }

  /**
   * A worker sends a step that ends all its jobs, and may hold the queue for `holdMs`.
   *
   * @returns The function to call with the number of jobs that the step has taken.
   */
  stepping(worker: string, holdMs: number | undefined): (takenCount: number) => void {
    const court = this.#court;
    // Wall clocks drop the fraction of a millisecond.
    const untilMs = Math.max(this.#heldUntilMs, Math.floor(court.nowMs()) + (holdMs ?? -Infinity));
    this.#heldCounts.delete(worker);
    return (takenCount) => {
      this.#heldUntilMs = Math.max(this.#heldUntilMs, untilMs);
      if (takenCount === 0) return;
      if (court.nowMs() < untilMs && court.hasTrueClocks())
        court.complain(`${worker} took a job while a handler held the queue`);
      this.#heldCounts.set(worker, takenCount);
      let activeCount = 0;
      for (const [other, count] of this.#heldCounts) if (court.isAlive(other)) activeCount += count;
      if (activeCount > LIMITS.concurrency) court.complain(`${activeCount} jobs are active at once`);
    };
  }
}
