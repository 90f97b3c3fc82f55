/* Keeps the server's latest notice about a long wait for a silent member, for the errors of calls that are cancelled meanwhile. */
import type { Clock, Logger } from "@holdfast/environment";
import { type LongWait, longWaitText } from "@holdfast/volume/internal";

/** The server repeats its notice while the wait lasts. After this many milliseconds without a notice, the wait is over. */
const NOTICE_LASTS_MS = 2000;

/** The log repeats the warning after so long, in milliseconds. */
const REMIND_EVERY_MS = 30_000;

/** The notices that one member gets. */
export class LongWaitNotices {
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #url: string;
  #latest: { readonly wait: LongWait; readonly atMs: number } | undefined;
  #logged: { readonly rid: bigint; readonly atMs: number } | undefined;

  constructor({ clock, log }: { readonly clock: Clock; readonly log: Logger }, url: string) {
    this.#clock = clock;
    this.#log = log;
    this.#url = url;
  }

  /** The wait and its remedy, for people; undefined if there is none. */
  get text(): string | undefined {
    if (this.#latest === undefined || this.#clock.now() - this.#latest.atMs > NOTICE_LASTS_MS)
      return undefined;
    return longWaitText(this.#latest.wait, this.#url);
  }

  /** Takes a notice of the server. */
  take(wait: LongWait): void {
    const atMs = this.#clock.now();
    this.#latest = { wait, atMs };
    if (this.#logged?.rid === wait.rid && atMs - this.#logged.atMs < REMIND_EVERY_MS) return;
    this.#logged = { rid: wait.rid, atMs };
    const { name: member, ...facts } = wait;
    this.#log.warn(
      { event: "member.awaited", member, ...facts },
      "locks wait for the lease of a silent member",
    );
  }
}
