/*
 * The part of patience.ts that decides how much longer than usual a lease lasts (Y16 in docs/internals/protocols/patience.md).
 *
 * A renewal waits for the server to read the device, and a lease runs from the request. If that takes as long as the lease, the member
 * never holds it. This is policy only: a lease is stretched after the volume has recorded it (G5, K14), whatever was measured.
 */

/** So many renewals in a row must agree. A single slow one may have met a pause or a fail-over. */
const RENEWALS_COUNT = 3;

/** A stretched lease lasts so many renewals. */
const RENEWALS_PER_STRETCHED_LEASE = 4;

/** The longest stretch, in milliseconds: the others wait that long for a member that dies. */
const STRETCH_MS_MAX = 120_000;

/** A lease that outlasts its server lasts so many turns: seven to report to the next server, and those since its last renewal. */
const FAILOVER_TURNS = 12;

/** It also lasts so many slow renewals, because their times scatter widely on a starved host. */
const FAILOVER_RENEWALS = 30;

/** The second slowest of so many renewals counts as slow. */
const REMEMBERED_COUNT = 20;

/** Such a lease grows by whole lengths, and by so many at most. */
const FAILOVER_LENGTHS_MAX = 2;

/** The lengths of a lease, in milliseconds. */
export interface StretchedLease {
  readonly plainMs: number;
  readonly stretchMs: number;
  /** What a starved server asks for. Default 0. */
  readonly stretchMsMin?: number | undefined;
  /** True if its holder loses something when it ends during a change of the server. Default false. */
  readonly outlastsServer?: boolean;
}

/** The stretch of one lease. */
export class Stretcher {
  readonly #longestTurnMs: () => number;
  #tookMs: readonly number[] = [];
  /** The renewals since the last change. */
  #count = 0;

  constructor(longestTurnMs: () => number) {
    this.#longestTurnMs = longestTurnMs;
  }

  /** A renewal was granted so long after its request. */
  renewed(tookMs: number): void {
    this.#tookMs = [...this.#tookMs, tookMs].slice(-REMEMBERED_COUNT);
    this.#count += 1;
  }

  /** The stretch that should replace the present one, in milliseconds. After a change, the renewals are counted afresh. */
  nextStretchMs(lease: StretchedLease): number | undefined {
    const { plainMs, stretchMs, outlastsServer = false } = lease;
    const limitMs = outlastsServer ? FAILOVER_LENGTHS_MAX * plainMs : STRETCH_MS_MAX;
    const failoverMs = outlastsServer ? Math.floor(this.#failoverMs / plainMs) * plainMs : 0;
    const floorMs = Math.max(lease.stretchMsMin ?? 0, Math.min(failoverMs, limitMs));
    if (stretchMs < floorMs) return floorMs;
    if (this.#count < RENEWALS_COUNT) return undefined;
    const latest = this.#tookMs.slice(-RENEWALS_COUNT);
    const [leastMs, mostMs] = [Math.min(...latest), Math.max(...latest)];
    const isShort = 2 * leastMs > plainMs + stretchMs;
    const neededMs = Math.ceil(RENEWALS_PER_STRETCHED_LEASE * (isShort ? leastMs : mostMs) - plainMs);
    const wantedMs = Math.max(floorMs, Math.min(neededMs, limitMs));
    if (isShort ? wantedMs <= stretchMs : 2 * wantedMs >= stretchMs) return undefined;
    this.#count = 0;
    return wantedMs;
  }

  get #failoverMs(): number {
    const [, slowMs = 0] = this.#tookMs.toSorted((a, b) => b - a);
    return Math.max(FAILOVER_TURNS * this.#longestTurnMs(), FAILOVER_RENEWALS * slowMs);
  }
}
