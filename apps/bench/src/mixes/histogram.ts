/*
 * Durations of millions of calls in constant memory, so that measuring adds nothing to the memory that is measured.
 */
import type { Durations } from "./orders.ts";

/** Each bucket is 3 % wider than the one before. They reach from 0.1 µs to more than an hour. */
const BUCKETS_PER_E = 32;
const BUCKETS_COUNT = 800;
const LEAST_MS = 1e-4;

/** Collects durations. */
export class Histogram {
  readonly #counts = new Uint32Array(BUCKETS_COUNT);
  #worstMs = 0;
  count = 0;

  add(ms: number): void {
    const bucket = ms <= LEAST_MS ? 0 : Math.floor(Math.log(ms / LEAST_MS) * BUCKETS_PER_E);
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.count += 1;
    if (ms > this.#worstMs) this.#worstMs = ms;
  }

  durations(): Durations {
    return { counts: [...this.#counts], worstMs: this.#worstMs };
  }
}

/** The duration in milliseconds that 99 % of the calls of all parts stay below. */
export function p99Of(parts: readonly Durations[]): number {
  return quantileOf(parts, 0.99);
}

/** The duration in milliseconds that this share of the calls of all parts stays below. */
export function quantileOf(parts: readonly Durations[], share: number): number {
  const counts = Array.from({ length: BUCKETS_COUNT }, (_, bucket) =>
    parts.reduce((sum, part) => sum + (part.counts[bucket] ?? 0), 0),
  );
  let left = share * counts.reduce((sum, count) => sum + count, 0);
  const bucket = counts.findIndex((count) => (left -= count) <= 0);
  return LEAST_MS * Math.exp((bucket + 1) / BUCKETS_PER_E);
}
