/*
 * The wall clock of a database in memory. No other process depends on it, so a test may move it.
 *
 * Timers stay real: heartbeats and leases must go on while a test's timers stand still. So a wait for a due time polls for jumps of the
 * clock.
 */
import { type Cancel, wrongType } from "@holdfast/environment/internal";
import { clearInterval, monotonicMs, setInterval } from "@holdfast/environment/real-time";

const LOOK_EVERY_MS = 10;

/** The clock counts as moved if it gains more than this on real time between two polls. */
const JUMP_MS = 2;

/** The time as the program sees it. */
export class ProgramClock {
  readonly #read: () => number;

  /** By default it reads the present global `Date`, which fake timers replace. */
  // oxlint-disable-next-line no-restricted-properties -- following a fake is its purpose
  constructor(read: () => number = () => Date.now()) {
    this.#read = read;
    this.wallMs();
  }

  /** Milliseconds since 1970. @throws TypeError if the program's clock gives anything else. */
  readonly wallMs = (): number => {
    const nowMs = this.#read();
    if (!Number.isFinite(nowMs) || nowMs < 0)
      throw wrongType("the result of clock", "milliseconds since 1970", nowMs);
    return nowMs;
  };

  /** Calls `listener` soon after each jump forward. It does not keep the process alive. */
  onJump(listener: () => void): Cancel {
    let leadMs = this.#read() - monotonicMs();
    const timer = setInterval(() => {
      const formerMs = leadMs;
      leadMs = this.#read() - monotonicMs();
      if (leadMs - formerMs > JUMP_MS) listener();
    }, LOOK_EVERY_MS).unref();
    return () => clearInterval(timer);
  }
}
