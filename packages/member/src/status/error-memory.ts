/*
 * Remembers the warnings and errors of a member's log for the status, since most programs give no log. The structured fields are dropped,
 * because they may contain private data. Only `memberName` is kept, as part of the message.
 */
import type { Clock, Logger } from "@holdfast/environment";
import { RECENT_ERROR_TEXT_MAX, RECENT_ERRORS_MAX, type RecentError } from "@holdfast/volume/internal";

/** An error is recent for a day. */
const RECENT_MS = 86_400_000;

/** The latest warnings and errors, one entry for each event and each member that it names. */
export class ErrorMemory {
  /** The wrapped log, whose warnings and errors are remembered. */
  readonly log: Logger;
  readonly #clock: Clock;
  #errors: readonly RecentError[] = [];

  constructor(log: Logger, clock: Clock) {
    this.#clock = clock;
    const noting =
      (level: "warn" | "error"): Logger["warn"] =>
      (facts, message) => {
        this.#note(facts, message);
        log[level](facts, message);
      };
    this.log = {
      debug: (facts, message) => log.debug(facts, message),
      info: (facts, message) => log.info(facts, message),
      warn: noting("warn"),
      error: noting("error"),
    };
  }

  /** Newest first. */
  get recent(): readonly RecentError[] {
    const nowMs = this.#clock.wallMs();
    return this.#errors.filter(({ timeMs }) => nowMs - timeMs < RECENT_MS);
  }

  #note(facts: object, message: string): void {
    const event = shortened("event" in facts ? String(facts.event) : "");
    const isNamed = "memberName" in facts;
    const text = shortened(isNamed ? `${message}: ${String(facts.memberName)}` : message);
    const { recent } = this;
    const same = recent.find((error) => error.event === event && (!isNamed || error.message === text));
    const timeMs = Math.max(0, Math.floor(this.#clock.wallMs()));
    const others = recent.filter((error) => error !== same);
    // A process that keeps crashing has a new name each time, and must not push the other events out.
    if (others.length === RECENT_ERRORS_MAX)
      others.splice(
        others.findLastIndex((error) => error.event === event),
        1,
      );
    this.#errors = [{ timeMs, event, message: text, count: 1 + (same?.count ?? 0) }, ...others];
  }
}

function shortened(text: string): string {
  // Half a pair of surrogates cannot be encoded.
  return text.slice(0, RECENT_ERROR_TEXT_MAX).replace(/[\uD800-\uDBFF]$/, "");
}
