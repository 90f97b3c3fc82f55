/*
 * An input of patience.ts: the times of the latest renewals, and the stretch of the lease that they call for.
 *
 * A renewal waits for the server to read the device, and a lease runs from the request. If that takes as long as the lease, the member
 * never reads. This is policy only: a lease is stretched after the volume has recorded it (G5), whatever was measured.
 */

/** So many renewals in a row must agree. A single slow one may have met a pause or a fail-over. */
const RENEWALS_COUNT = 3;

/** A stretched lease lasts so many renewals. */
const RENEWALS_PER_STRETCHED_LEASE = 4;

/** The longest stretch, in milliseconds: the others wait that long for a member that dies. */
const STRETCH_MS_MAX = 120_000;

/** The lengths of a lease, in milliseconds. */
export interface StretchedLease {
  readonly plainMs: number;
  readonly stretchMs: number;
  /** What a starved server asks for. Default 0. */
  readonly stretchMsMin?: number | undefined;
}

/** The latest renewals of one lease. */
export class Renewals {
  #tookMs: readonly number[] = [];

  /** A renewal was granted so long after its request. */
  add(tookMs: number): void {
    this.#tookMs = [...this.#tookMs, tookMs].slice(-RENEWALS_COUNT);
  }

  /** The stretch that should replace the present one, in milliseconds. After a change, the renewals are counted afresh. */
  change({ plainMs, stretchMs, stretchMsMin = 0 }: StretchedLease): number | undefined {
    if (stretchMs < stretchMsMin) return stretchMsMin;
    if (this.#tookMs.length < RENEWALS_COUNT) return undefined;
    const [leastMs, mostMs] = [Math.min(...this.#tookMs), Math.max(...this.#tookMs)];
    const isShort = 2 * leastMs > plainMs + stretchMs;
    const neededMs = Math.ceil(RENEWALS_PER_STRETCHED_LEASE * (isShort ? leastMs : mostMs) - plainMs);
    const wantedMs = Math.max(stretchMsMin, Math.min(neededMs, STRETCH_MS_MAX));
    if (isShort ? wantedMs <= stretchMs : 2 * wantedMs >= stretchMs) return undefined;
    this.#tookMs = [];
    return wantedMs;
  }
}
