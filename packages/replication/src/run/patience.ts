/*
 * Time-outs for a lack of progress. A large stream may take days, so its total time has no limit: only the time since
 * its last progress has. The limit applies to each phase of a run, so that none can hang forever.
 */
import { type Cancel, CancelledError, type Clock, sleep } from "@holdfast/environment";
import { defer, makeAborter, onAbort, unlessAborted } from "@holdfast/environment/stable";
import { ReplicationError } from "../replication-error.ts";

/** The settings of a {@link StallLimit}. */
export interface PatienceOptions {
  readonly clock: Clock;
  /** The longest time without progress, in milliseconds. */
  readonly stallMs: number;
  readonly signal: AbortSignal;
}

/** The time-out of one phase. It aborts when the phase makes no progress for `stallMs`, or when the caller's signal aborts. */
export class StallLimit {
  /** Aborts when the watched phase of the run stalls, is cancelled or ends. Its reason says which. */
  readonly signal: AbortSignal;
  readonly #aborter = makeAborter();
  readonly #clock: Clock;
  readonly #stallMs: number;
  readonly #what: string;
  readonly #complaint: string;
  readonly #unwatch: Cancel;
  #movedMs: number;
  #cancelTimer: Cancel;

  /**
   * @param what - What is waited for, as in "the list of datasets".
   * @param complaint - What the error says of it.
   */
  constructor({ clock, stallMs, signal }: PatienceOptions, what: string, complaint = "made no progress") {
    this.signal = this.#aborter.signal;
    this.#clock = clock;
    this.#stallMs = stallMs;
    this.#what = what;
    this.#complaint = complaint;
    this.#movedMs = clock.now();
    this.#cancelTimer = this.#arm();
    this.#unwatch = onAbort(signal, () =>
      this.#aborter.abort(new CancelledError(what, { cause: signal.reason })),
    );
  }

  /** Reports progress, which restarts the time-out. */
  moved(): void {
    this.#movedMs = this.#clock.now();
  }

  /** Sleeps on purpose, as for a bandwidth limit. That time does not count as a stall. */
  async pause(ms: number): Promise<void> {
    this.#movedMs = this.#clock.now() + ms;
    await this.wait(sleep(this.#clock, ms, this.signal));
  }

  /** Settles like `work`, or rejects as soon as the phase is aborted. */
  async wait<T>(work: Promise<T>): Promise<T> {
    try {
      return await unlessAborted(work, this.signal, () => this.signal.reason);
    } catch (error) {
      // The reason for the abort is more useful than the endpoint's error for the aborted call.
      throw this.signal.aborted ? this.signal.reason : error;
    }
  }

  /** Ends the phase, and aborts any call that still runs for it. */
  end(): void {
    this.#cancelTimer();
    this.#unwatch();
    this.#aborter.abort(new CancelledError(this.#what));
  }

  #arm(): Cancel {
    const deadlineMs = this.#movedMs + this.#stallMs;
    return this.#clock.at(deadlineMs, () => {
      if (this.#movedMs + this.#stallMs > this.#clock.now()) {
        this.#cancelTimer = this.#arm();
        return;
      }
      const seconds = Math.round(this.#stallMs / 1000);
      this.#aborter.abort(
        new ReplicationError(
          "ERR_HOLDFAST_REPLICATION_STALLED",
          `${this.#what} ${this.#complaint} for ${seconds} s`,
          { stallMs: this.#stallMs },
        ),
      );
    });
  }
}

/**
 * Runs one call under a {@link StallLimit}. The call may report progress through `moved`.
 *
 * @param what - What is waited for, as in "the list of datasets".
 * @throws {@link ReplicationError} `ERR_HOLDFAST_REPLICATION_STALLED`, or what the call throws.
 */
export async function withPatience<T>(
  options: PatienceOptions,
  what: string,
  call: (signal: AbortSignal, moved: () => void) => Promise<T>,
): Promise<T> {
  const patience = new StallLimit(options, what);
  using _ = defer(() => patience.end());
  return await patience.wait(call(patience.signal, () => patience.moved()));
}
