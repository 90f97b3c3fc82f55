/*
 * One attempt to fetch from an origin. It keeps renewing its claim, and times out when the origin is silent, even if the origin ignores
 * abort signals.
 */
import {
  type Aborter,
  type Cancel,
  type Clock,
  doublingPause,
  makeAborter,
  OriginError,
  unlessAborted,
} from "@holdfast/environment/internal";

/** A claim is renewed this many times within the server's timeout for it. */
const RENEWALS_COUNT = 4;

/** The timeout doubles with each failure, up to this factor: an origin that needs a minute for its first byte is still read. */
const TIMEOUT_FACTOR_MAX = 8;

/** Options of {@link Attempt}. */
export interface AttemptOptions {
  readonly clock: Clock;
  readonly stallMs: number;
  readonly failuresCount: number;
  /** Resolves with false if the claim has ended. */
  readonly renew: () => Promise<boolean>;
}

/** The life of one claim in the member that holds it. */
export class Attempt {
  readonly #options: AttemptOptions;
  readonly #aborter: Aborter = makeAborter();
  #silentRounds = 0;
  #cancelTimer: Cancel;

  constructor(options: AttemptOptions) {
    this.#options = options;
    this.#cancelTimer = this.#arm();
  }

  get signal(): AbortSignal {
    return this.#aborter.signal;
  }

  /** Resets the timeout, because the origin has made progress. */
  progressed(): void {
    this.#silentRounds = 0;
  }

  /** Waits for the origin, but no longer than the attempt lasts. */
  async within<T>(work: Promise<T>): Promise<T> {
    const value = await unlessAborted(Promise.resolve(work), this.signal, () => this.signal.reason);
    this.progressed();
    return value;
  }

  /** Ends the attempt. Idempotent. */
  end(reason: unknown): void {
    this.#cancelTimer();
    this.#aborter.abort(reason);
  }

  #arm(): Cancel {
    const { clock, stallMs } = this.#options;
    return clock.at(clock.now() + stallMs / RENEWALS_COUNT, () => this.#round());
  }

  #round(): void {
    const { stallMs, failuresCount, renew } = this.#options;
    const timeoutFactor = doublingPause(failuresCount + 1, 1, TIMEOUT_FACTOR_MAX);
    this.#silentRounds += 1;
    if (this.#silentRounds > RENEWALS_COUNT * timeoutFactor)
      return this.end(unavailable(`the fetch made no progress for ${(stallMs * timeoutFactor) / 1000} s`));
    this.#cancelTimer = this.#arm();
    renew().then(
      (isHeld) => {
        if (!isHeld) this.end(unavailable("the claim has ended"));
      },
      (error: unknown) => this.end(error),
    );
  }
}

/** Tells an origin's iterator to stop. It may hang, and its errors concern a read that is over, so nothing waits for it. */
export function abandon(iterator: AsyncIterator<unknown>): void {
  void Promise.allSettled([iterator.return?.()]);
}

function unavailable(message: string): OriginError {
  return new OriginError("ERR_HOLDFAST_ORIGIN_UNAVAILABLE", message);
}
