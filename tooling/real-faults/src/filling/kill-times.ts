/* The pace at which processes were really killed. */

/** Times between two kills. */
export interface Gaps {
  readonly count: number;
  readonly leastMs: number;
  readonly medianMs: number;
  readonly p90Ms: number;
  readonly mostMs: number;
}

/** The kills of one kind of process. Each gap counts in exactly one of the two groups; an empty group is undefined. */
export interface Kills {
  readonly count: number;
  readonly gaps: Gaps | undefined;
  /** The gaps in which the run waited for spares to start. */
  readonly pauses: Gaps | undefined;
}

/** Takes the kills of one kind of process in their order. */
export class KillTimes {
  count = 0;
  lastMs: number = -Infinity;
  readonly #gapsMs: number[] = [];
  readonly #pausesMs: number[] = [];
  #hasPaused = false;

  paused(): void {
    this.#hasPaused = true;
  }

  killed(nowMs: number): void {
    if (this.count > 0) (this.#hasPaused ? this.#pausesMs : this.#gapsMs).push(nowMs - this.lastMs);
    this.count += 1;
    this.lastMs = nowMs;
    this.#hasPaused = false;
  }

  summary(): Kills {
    return { count: this.count, gaps: gapsOf(this.#gapsMs), pauses: gapsOf(this.#pausesMs) };
  }
}

function gapsOf(gapsMs: readonly number[]): Gaps | undefined {
  const count = gapsMs.length;
  if (count === 0) return undefined;
  const sorted = gapsMs.toSorted((a, b) => a - b);
  const at = (share: number): number => Math.round(sorted[Math.ceil(share * (count - 1))] ?? NaN);
  return { count, leastMs: at(0), medianMs: at(0.5), p90Ms: at(0.9), mostMs: at(1) };
}
