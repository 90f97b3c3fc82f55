/*
 * Whether a member stands by: it writes no hints, and renews its lease only while it reads (docs/protocols/election.md).
 *
 * Only a server begins a standby. It ends without one, so no loss of other members leaves this one idle. The voter also stands by while the
 * connection sleeps, because the server's silence then means nothing.
 */
import type { Cancel, Clock } from "@holdfast/environment";

/** The settings and callbacks of a {@link Standby}. */
export interface StandbyOptions {
  readonly clock: Clock;
  /** How long a standby outlasts the connection. The active voters have usually elected a server by then, which renews the order. */
  readonly lapseMs: number;
  readonly onChange: (isStandingBy: boolean) => void;
}

/** The standby of one member. */
export class Standby {
  readonly #options: StandbyOptions;
  #isStandingBy = false;
  #isAsleep = false;
  #cancelLapse: Cancel | undefined;

  constructor(options: StandbyOptions) {
    this.#options = options;
  }

  /** Takes the order of a server. */
  order(isStandingBy: boolean): void {
    this.close();
    if (isStandingBy === this.#isStandingBy) return;
    this.#isStandingBy = isStandingBy;
    this.#options.onChange(isStandingBy || this.#isAsleep);
  }

  /** The connection has fallen asleep, or has woken. */
  sleep(isAsleep: boolean): void {
    this.#isAsleep = isAsleep;
    if (!this.#isStandingBy) this.#options.onChange(isAsleep);
  }

  /** The connection to the server is gone. */
  disconnected(): void {
    if (!this.#isStandingBy) return;
    const { clock, lapseMs } = this.#options;
    this.#cancelLapse ??= clock.at(clock.now() + lapseMs, () => this.order(false));
  }

  /** Cancels the timer. */
  close(): void {
    this.#cancelLapse?.();
    this.#cancelLapse = undefined;
  }
}
