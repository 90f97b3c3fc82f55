/*
 * Compares the clocks of two hosts. The other host read its clocks between two readings of this host's, so each result is a range that
 * certainly contains the true value. A slow disk or a busy host widens the range, and never shifts it.
 */

/** Both clocks of a host at one moment. */
export interface Stamp {
  readonly nowMs: number;
  readonly wallMs: number;
}

/** A reading of the other host, and readings of this one that came before and after it. */
export interface Exchange {
  readonly before: Stamp;
  readonly other: Stamp;
  readonly after: Stamp;
}

/** Bounds of a value. */
export interface Range {
  readonly least: number;
  readonly most: number;
}

/** The clock rates of members may differ by this share (docs/hosts/timing.md). */
export const DRIFT_MAX = 0.01;

/** Wall clocks count whole milliseconds. */
const WALL_STEP_MS = 1;

/** The error of two monotonic readings, which cards hold in microseconds. */
const NOW_STEP_MS = 0.002;

/** A new exchange is compared with at most this many earlier ones. */
const ANCHORS_MAX = 64;

/** Whether the magnitude of a value is within a limit; undefined if its range leaves that open. */
export function isWithin({ least, most }: Range, limit: number): boolean | undefined {
  if (least > limit || most < -limit) return false;
  return least >= -limit && most <= limit ? true : undefined;
}

/** Bounds on the offset and the drift of another host's clocks, from the exchanges so far. */
export class ClockComparison {
  /** How far the other host's wall clock is ahead. */
  offsetMs: Range = { least: -Infinity, most: Infinity };
  /** The fraction by which the other host's monotonic clock runs faster. */
  drift: Range = { least: -Infinity, most: Infinity };
  /** The reference points for measuring drift: each exchange that was faster than all earlier ones. */
  readonly #anchors: Exchange[] = [];

  add(exchange: Exchange): void {
    for (const anchor of this.#anchors) this.#compare(anchor, exchange);
    const quickest = this.#anchors.at(-1);
    if (quickest !== undefined && durationOf(exchange) >= durationOf(quickest)) return;
    if (this.#anchors.length === ANCHORS_MAX) this.#anchors.pop();
    this.#anchors.push(exchange);
    const { before, other, after } = exchange;
    this.offsetMs = {
      least: other.wallMs - after.wallMs - WALL_STEP_MS,
      most: other.wallMs - before.wallMs + WALL_STEP_MS,
    };
  }

  #compare(first: Exchange, final: Exchange): void {
    const shortestMs = final.before.nowMs - first.after.nowMs;
    if (shortestMs <= 0) return;
    const longestMs = final.after.nowMs - first.before.nowMs;
    const otherMs = final.other.nowMs - first.other.nowMs;
    const least = (otherMs - NOW_STEP_MS) / longestMs - 1;
    const most = (otherMs + NOW_STEP_MS) / shortestMs - 1;
    if (most - least < this.drift.most - this.drift.least) this.drift = { least, most };
  }
}

function durationOf({ before, after }: Exchange): number {
  return after.nowMs - before.nowMs;
}
