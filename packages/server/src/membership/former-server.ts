/*
 * The wait for the previous server's member while its fate is unknown (decision 9).
 *
 * That member's lease is short and cannot be renewed after this term's announcement, so it expires soon after this server has adopted the
 * last record. From then on the member is evicted as soon as it alone blocks a lock request. Otherwise it has as much time to return as any
 * member.
 *
 * A member that has named that server as its deputy has a short lease too, and is given up with it (G6).
 */
import type { Cancel, Clock } from "@holdfast/environment";
import { leaseIsOverMs } from "@holdfast/volume/internal";

/** Options of {@link FormerServer}. */
export interface FormerServerOptions {
  readonly clock: Clock;
  /** The lease that is assumed of a former server whose times are not recorded, in milliseconds. */
  readonly ownLeaseMs: number;
  /** True if the former server is absent, and is the only member that keeps locks from being granted. */
  readonly isBlocking: () => boolean;
  /** Called once, when its lease has expired and it blocks a lock request. */
  readonly onBlocking: () => void;
}

/** The wait for a former server. */
export class FormerServer {
  readonly #options: FormerServerOptions;
  readonly #adoptedMs: number;
  #cancelTimer: Cancel = () => {};
  #isLeaseOver = false;
  #hasWaitingRequest = false;
  #isDone = false;

  /** Must not be called before the former server's last record is adopted. */
  constructor(options: FormerServerOptions) {
    this.#options = options;
    this.#adoptedMs = options.clock.now();
  }

  /**
   * Starts the wait. `ownLeaseMs` is the length of the former server's lease: an upper bound on the time that remains of it.
   * `principalLeaseMs` is the same bound for its principal.
   */
  await(ownLeaseMs: number = this.#options.ownLeaseMs, principalLeaseMs = 0): void {
    const overMs = this.#adoptedMs + leaseIsOverMs(Math.max(ownLeaseMs, principalLeaseMs));
    this.#cancelTimer = this.#options.clock.at(overMs, () => {
      this.#isLeaseOver = true;
      this.look();
    });
  }

  /** Reports that a lock request is waiting for the end of recovery. */
  lockIsAwaited(): void {
    this.#hasWaitingRequest = true;
    this.look();
  }

  /** Checks the conditions again. Call it when members arrive or leave. */
  look(): void {
    if (this.#isDone || !this.#isLeaseOver || !this.#hasWaitingRequest || !this.#options.isBlocking()) return;
    this.#isDone = true;
    this.#options.onBlocking();
  }

  /** Ends the wait. */
  close(): void {
    this.#isDone = true;
    this.#cancelTimer();
  }
}
