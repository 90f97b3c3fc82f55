/*
 * The length of a client's lease, which grows while the client is late (K14 in docs/protocols/named-locks.md).
 *
 * A process that computes in slices of a second needs about seven of them to reach a new server. The usual lease would end before.
 */
import { LeaseLength as LengthRequest, NAMED_LOCK_COMMANDS } from "@holdfast/lock-protocol/internal";
import type { Round } from "./round.ts";

/** A stretched lease is so many times as long. */
const STRETCH_FACTOR = 3;

/** A renewal is late if it is answered this part of the lease after it was due. */
const LATE_PART = 1 / 20;

/** A renewal that leaves this part of the lease late stretches it at once. */
const LONG_TURN_PART = 1 / 10;

/** A late renewal stretches the lease if fewer prompt ones lie between it and the last late one. A single one may have met a fail-over. */
const PROMPT_BETWEEN_MIN = 3;

/** So many prompt renewals in a row end the stretch. */
const PROMPT_COUNT = 20;

/** What a {@link LeaseLength} needs of its lease. */
export interface LeaseLengthOptions {
  readonly mayStretch: boolean;
  /** A request for this length leaves, and counts as a renewal. Returns what extends the lease when it is granted. */
  readonly beginRenewal: (leaseMs: number) => () => void;
}

/** The length of one client's lease. */
export class LeaseLength {
  /** In milliseconds. It is never more than the server has recorded. */
  ms: number;
  readonly #plainMs: number;
  readonly #options: LeaseLengthOptions;
  /** The renewals since the last late one. */
  #promptCount = Infinity;
  /** The round in which a request is unanswered, or was refused. */
  #busyRound: Round | undefined;

  constructor(plainMs: number, options: LeaseLengthOptions) {
    this.ms = plainMs;
    this.#plainMs = plainMs;
    this.#options = options;
  }

  /** The lease has ended, so the next one has the usual length. */
  reset(): void {
    this.ms = this.#plainMs;
    this.#promptCount = Infinity;
  }

  /** A renewal leaves so long after it was due. After a long turn, more of them may follow before any answer is read. */
  asking(round: Round, delayMs: number): void {
    if (delayMs < LONG_TURN_PART * this.#plainMs || this.ms > this.#plainMs) return;
    this.#promptCount = 0;
    this.#resize(round, STRETCH_FACTOR * this.#plainMs);
  }

  /** A renewal was answered so long after it was due. Call it before the lease is extended, because it may shorten {@link ms}. */
  renewed(round: Round, delayMs: number): void {
    const promptCount = this.#promptCount;
    const isLate = delayMs >= LATE_PART * this.#plainMs;
    this.#promptCount = isLate ? 0 : promptCount + 1;
    if (this.ms > this.#plainMs) {
      if (!isLate && promptCount >= PROMPT_COUNT) this.#resize(round, this.#plainMs);
    } else if (isLate && promptCount < PROMPT_BETWEEN_MIN)
      this.#resize(round, STRETCH_FACTOR * this.#plainMs);
  }

  #resize(round: Round, leaseMs: number): void {
    if (!this.#options.mayStretch || this.#busyRound === round) return;
    this.ms = this.#plainMs;
    this.#busyRound = round;
    const extend = this.#options.beginRenewal(leaseMs);
    // Renewals go on beside it: the record needs the device, and they do not (K12).
    round.insist(NAMED_LOCK_COMMANDS.resizeLease, LengthRequest.encode({ leaseMs }), (error) => {
      if (error !== 0) return;
      this.#busyRound = undefined;
      this.ms = leaseMs;
      extend();
    });
  }
}
