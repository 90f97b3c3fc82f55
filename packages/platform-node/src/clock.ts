import { uptime } from "node:os";
import { type Cancel, type Clock, invariant } from "@holdfast/environment";
import { ElapsedTime } from "./elapsed-time.ts";

/** The longest delay of `setTimeout`; a longer one would fire at once. */
const DELAY_MS_MAX = 2 ** 31 - 1;

const elapsedTime = new ElapsedTime({
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  bootMs: () => uptime() * 1000,
});

/**
 * Time of this process: `performance.now`, `setTimeout` and `setImmediate`. A timer that is armed keeps the process alive. Timers
 * stand still while the machine is suspended, and go on behind it.
 */
export const nodeClock: Clock = {
  now: () => performance.now(),
  elapsed: () => elapsedTime.nowMs(),
  wallMs: () => Date.now(),
  at: (deadlineMs, action) => new Alarm(deadlineMs, action, "foreground").cancel,
  yield: () =>
    new Promise((resolve) => {
      setImmediate(resolve);
    }),
};

/** Like {@link nodeClock}, but its timers do not keep the process alive. */
export const backgroundClock: Clock = {
  ...nodeClock,
  at: (deadlineMs, action) => new Alarm(deadlineMs, action, "background").cancel,
};

/** One deadline. Timers wake up to a millisecond early and reach 2^31 ms at most; it goes back to sleep then. */
class Alarm {
  readonly #deadlineMs: number;
  readonly #action: () => void;
  readonly #keepsAlive: boolean;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(deadlineMs: number, action: () => void, kind: "foreground" | "background") {
    invariant(!Number.isNaN(deadlineMs), "a deadline is a number");
    this.#keepsAlive = kind === "foreground";
    this.#deadlineMs = deadlineMs;
    this.#action = action;
    this.#arm();
  }

  readonly cancel: Cancel = () => {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  };

  #arm(): void {
    const leftMs = this.#deadlineMs - performance.now();
    if (leftMs === Number.POSITIVE_INFINITY) return;
    this.#timer = setTimeout(this.#fire, Math.min(Math.max(Math.ceil(leftMs), 0), DELAY_MS_MAX));
    if (!this.#keepsAlive) this.#timer.unref();
  }

  readonly #fire = (): void => {
    if (performance.now() < this.#deadlineMs) this.#arm();
    else this.#action();
  };
}
