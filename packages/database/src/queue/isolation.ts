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

interface Reservation {
  readonly holder: Neighbour;
  readonly sinceMs: number;
  readonly cancels: readonly Cancel[];
  hasBegun: boolean;
}

const neighbours: Set<Neighbour> = new Set();

let reservation: Reservation | undefined;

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
    if (reservation === undefined) return "any";
    if (reservation.holder !== this.#self) return "none";
    const isDrained = [...neighbours].every((neighbour) => neighbour.isQuiet());
    return isDrained || (isLate(reservation) && !reservation.hasBegun) ? "solo" : "none";
  }

  /** No isolation begins before this time. */
  get restUntilMs(): number {
    return restUntilMs;
  }

  /** Stops all workers from taking jobs, unless an isolation is already in progress or has just ended. */
  reserve(): void {
    const sinceMs = nodeClock.now();
    if (reservation !== undefined || sinceMs < restUntilMs) return;
    const holder = this.#self;
    const cancels = [
      nodeClock.at(sinceMs + DRAIN_MS_MAX, () => holder.wake()),
      nodeClock.at(sinceMs + ISOLATION_MS_MAX, release),
    ];
    reservation = { holder, sinceMs, cancels, hasBegun: false };
    holder.wake();
  }

  /** Records that this worker has taken an isolated job. */
  begun(): void {
    if (reservation?.holder === this.#self) reservation.hasBegun = true;
  }

  /**
   * Ends this worker's isolation if it is no longer needed. If another worker is isolating a job, wakes that worker
   * once this one is idle.
   */
  review({ isRunning, wantsMore }: { readonly isRunning: boolean; readonly wantsMore: boolean }): void {
    if (reservation === undefined) return;
    if (reservation.holder !== this.#self) {
      if (this.#self.isQuiet()) reservation.holder.wake();
    } else if (!isRunning && (!wantsMore || (reservation.hasBegun && isLate(reservation)))) release();
  }

  leave(): void {
    neighbours.delete(this.#self);
    if (reservation?.holder === this.#self) release();
    reservation?.holder.wake();
  }
}

function isLate({ sinceMs }: Reservation): boolean {
  return nodeClock.now() >= sinceMs + DRAIN_MS_MAX;
}

function release(): void {
  if (reservation === undefined) return;
  const nowMs = nodeClock.now();
  for (const cancel of reservation.cancels) cancel();
  restUntilMs = nowMs + Math.min(ISOLATION_MS_MAX, nowMs - reservation.sinceMs);
  reservation = undefined;
  for (const neighbour of neighbours) neighbour.wake();
}
