/*
 * The calls of each second of a run. They show the stalls that fall outside the times of young and warm processes.
 */
import { median, type Timeline } from "../contest.ts";

/** The mean covers at most so many seconds from the first call. */
const MEAN_SECONDS = 20;

/** Counts the calls of one process by the second in which they end. */
export class SecondsCounter {
  readonly #originMs: number;
  readonly counts: number[] = [];

  constructor(originMs: number) {
    this.#originMs = originMs;
  }

  add(nowMs: number): void {
    const second = Math.max(0, Math.floor((nowMs - this.#originMs) / 1000));
    while (this.counts.length < second) this.counts.push(0);
    this.counts[second] = (this.counts[second] ?? 0) + 1;
  }
}

/** The calls of all processes in each whole second of a run. */
export function ratesOf(processes: readonly (readonly number[])[], runMs: number): readonly number[] {
  return Array.from({ length: Math.floor(runMs / 1000) }, (_, second) =>
    processes.reduce((sum, counts) => sum + (counts[second] ?? 0), 0),
  );
}

/** The timeline of a store from the rates of its runs. Undefined if a run had no whole second. */
export function timelineOf(title: string, runs: readonly (readonly number[])[]): Timeline | undefined {
  const meanSeconds = Math.min(MEAN_SECONDS, ...runs.map(({ length }) => length));
  if (meanSeconds === 0) return undefined;
  const totals = runs.map((rates) => rates.slice(0, meanSeconds).reduce((sum, rate) => sum + rate, 0));
  return { title, runs, mean: median(totals) / meanSeconds, meanSeconds };
}
