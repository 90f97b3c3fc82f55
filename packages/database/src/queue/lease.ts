/*
 * The lease of one worker on its jobs. Others take them only after a silence that is longer than the lease in its roster.
 *
 * The lease grows with the time that steps take, so a slow machine does not make finished jobs run again.
 */
import type { WorkerIdentity } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";

/** A worker writes its roster this many times within a lease. */
export const RENEWALS_PER_LEASE: number = 4;

/** A lease grows to at most this many times its setting. */
const STRETCH_MAX = 16;

/** A request that may write the roster. */
export interface LeaseRenewal extends Pick<WorkerIdentity, "leaseMs" | "beat"> {
  readonly sentAtMs: number;
}

/** Tracks a worker's lease. Its clock keeps running while the machine is suspended. */
export class JobLease {
  readonly #leastMs: number;
  #lengthMs: number;
  #beat = 0;
  #sentAtMs = -Infinity;
  #renewedAtMs = -Infinity;
  #certainUntilMs = -Infinity;

  constructor(leastMs: number) {
    this.#leastMs = leastMs;
    this.#lengthMs = leastMs;
  }

  /** True if no other worker can have taken the jobs. */
  get isCertain(): boolean {
    return elapsedMs() < this.#certainUntilMs;
  }

  /** The time until a step should renew the roster; 0 or less if that is due. */
  get dueInMs(): number {
    return this.#renewedAtMs + this.#leastMs / RENEWALS_PER_LEASE - elapsedMs();
  }

  /** True if the worker has sent nothing since a renewal became due. */
  get isSilent(): boolean {
    return elapsedMs() - this.#sentAtMs >= this.#leastMs / RENEWALS_PER_LEASE;
  }

  /** Records that a request is being sent. Its lease may be shorter than the previous one, which shortens the safe period. */
  send(): LeaseRenewal {
    this.#beat += 1;
    this.#sentAtMs = elapsedMs();
    this.#certainUntilMs = Math.min(this.#certainUntilMs, this.#sentAtMs + this.#lengthMs);
    return { leaseMs: this.#lengthMs, beat: this.#beat, sentAtMs: this.#sentAtMs };
  }

  /** Records that a step has renewed the roster, and adapts the lease to the time that the step took. */
  renewed({ leaseMs, sentAtMs }: LeaseRenewal): void {
    const neededMs = Math.ceil(RENEWALS_PER_LEASE * (elapsedMs() - sentAtMs));
    this.#renewedAtMs = sentAtMs;
    this.#certainUntilMs = sentAtMs + leaseMs;
    this.#lengthMs = Math.min(STRETCH_MAX * this.#leastMs, Math.max(this.#leastMs, neededMs));
  }
}

/** A monotonic time that goes on while the machine is suspended. */
export function elapsedMs(): number {
  return nodeClock.elapsed?.() ?? nodeClock.now();
}
