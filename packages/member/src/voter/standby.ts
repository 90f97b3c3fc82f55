/*
 * Whether a member stands by: it writes no hints, and renews its lease only while it reads (docs/internals/protocols/election.md).
 *
 * Only a server's order starts a standby. It lapses without a server, so this member votes again even if all others are lost.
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
  /**
   * True from when a resting server's answer is late until that server is heard. The member votes meanwhile, because the active voters
   * are resting and would not notice the silence.
   */
  isSuspended = false;
  readonly #options: StandbyOptions;
  #isStandingBy = false;
  #cancelLapse: Cancel | undefined;

  constructor(options: StandbyOptions) {
    this.#options = options;
  }

  /** Takes the order of a server. */
  order(isStandingBy: boolean): void {
    this.close();
    if (isStandingBy === this.#isStandingBy) return;
    this.#isStandingBy = isStandingBy;
    this.#options.onChange(isStandingBy && !this.isSuspended);
  }

  /** Sets {@link isSuspended}. */
  suspend(isSuspended: boolean): void {
    this.isSuspended = isSuspended;
    if (this.#isStandingBy) this.#options.onChange(!isSuspended);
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
