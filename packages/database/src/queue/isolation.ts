/*
 * Lets a job that may have crashed a process begin alone. All workers of this thread take part, whatever their queue.
 *
 * The other workers pause for a short time only: a job may have ended with its process for any reason, and may run for hours or wait
 * for another queue. Afterwards they work for at least as long as they have waited.
 */
import type { Cancel } from "@holdfast/environment";
import { nodeClock } from "@holdfast/platform-node";

/** A worker, as the others see it. */
export interface Neighbour {
  /** True if the worker has no job and is not taking one. */
  isQuiet(): boolean;
  wake(): void;
}

/** The maximum wait for running jobs to finish. After this time, no second isolated job begins. */
const DRAIN_MS_MAX = 2000;

/** The longest time in which the other workers take no jobs. */
const ISOLATION_MS_MAX = 5000;

interface Seat {
  readonly holder: Neighbour;
  readonly sinceMs: number;
  readonly cancels: readonly Cancel[];
  hasBegun: boolean;
}

const neighbours: Set<Neighbour> = new Set();

let seat: Seat | undefined;

let restUntilMs = -Infinity;

/** One worker's access to the isolation state that the thread shares. */
export class Isolation {
  readonly #self: Neighbour;

  constructor(self: Neighbour) {
    this.#self = self;
    neighbours.add(self);
  }

  /** Which jobs this worker may take now: any, only one isolated job ("solo"), or none. */
  get allowance(): "any" | "solo" | "none" {
    if (seat === undefined) return "any";
    if (seat.holder !== this.#self) return "none";
    const isDrained = [...neighbours].every((neighbour) => neighbour.isQuiet());
    return isDrained || (isLate(seat) && !seat.hasBegun) ? "solo" : "none";
  }

  /** No isolation begins before this time. */
  get restUntilMs(): number {
    return restUntilMs;
  }

  /** Stops all workers from taking jobs, unless an isolation is already in progress or has just ended. */
  reserve(): void {
    const sinceMs = nodeClock.now();
    if (seat !== undefined || sinceMs < restUntilMs) return;
    const holder = this.#self;
    const cancels = [
      nodeClock.at(sinceMs + DRAIN_MS_MAX, () => holder.wake()),
      nodeClock.at(sinceMs + ISOLATION_MS_MAX, release),
    ];
    seat = { holder, sinceMs, cancels, hasBegun: false };
    holder.wake();
  }

  /** Records that this worker has taken an isolated job. */
  begun(): void {
    if (seat?.holder === this.#self) seat.hasBegun = true;
  }

  /**
   * Ends this worker's isolation if it is no longer needed. If another worker is isolating a job, wakes that worker
   * once this one is idle.
   */
  review({ isRunning, wantsMore }: { readonly isRunning: boolean; readonly wantsMore: boolean }): void {
    if (seat === undefined) return;
    if (seat.holder !== this.#self) {
      if (this.#self.isQuiet()) seat.holder.wake();
    } else if (!isRunning && (!wantsMore || (seat.hasBegun && isLate(seat)))) release();
  }

  leave(): void {
    neighbours.delete(this.#self);
    if (seat?.holder === this.#self) release();
    seat?.holder.wake();
  }
}

function isLate({ sinceMs }: Seat): boolean {
  return nodeClock.now() >= sinceMs + DRAIN_MS_MAX;
}

function release(): void {
  if (seat === undefined) return;
  const nowMs = nodeClock.now();
  for (const cancel of seat.cancels) cancel();
  restUntilMs = nowMs + Math.min(ISOLATION_MS_MAX, nowMs - seat.sinceMs);
  seat = undefined;
  for (const neighbour of neighbours) neighbour.wake();
}
