/* The part of a worker that adds the jobs of schedules. It does so also while the worker has no room for them. */
import { onAbort } from "@holdfast/environment/internal";
import type { Ask } from "@holdfast/job-queue/internal";
import { nodeClock } from "@holdfast/platform-node";
import { Alarm, DUE_WAIT_MS_MAX } from "./alarm.ts";
import { ticksOf } from "./timing.ts";

/** The ticks of one queue, as one worker sees them. */
export class Ticker {
  readonly #ask: Ask;
  readonly #signal: AbortSignal;
  readonly #alarm: Alarm = new Alarm();
  #dueAtMs = Infinity;

  constructor(ask: Ask, signal: AbortSignal) {
    this.#ask = ask;
    this.#signal = signal;
    onAbort(signal, this.#alarm.ring);
  }

  /** A schedule may tick after this time. Answers may overtake each other, so only an earlier time counts. */
  see(tickInMs: number | undefined): void {
    const dueAtMs = tickInMs === undefined ? Infinity : nodeClock.now() + Math.min(tickInMs, DUE_WAIT_MS_MAX);
    if (dueAtMs >= this.#dueAtMs) return;
    this.#dueAtMs = dueAtMs;
    this.#alarm.ring();
  }

  /** Waits for the next change, and makes the ticks that are due. */
  async next(): Promise<void> {
    const signal = this.#signal;
    await this.#alarm.wait(this.#dueAtMs);
    this.#alarm.reset();
    if (signal.aborted || nodeClock.now() < this.#dueAtMs) return;
    this.#dueAtMs = Infinity;
    let tickInMs: number | undefined = 0;
    try {
      const { due, nowMs, ...rest } = (await this.#ask("due", null, { signal })).reply;
      // A schedule that fails must not hold up the others.
      const outcomes = await Promise.allSettled(
        due.map(
          async (schedule) =>
            await this.#ask("tick", { ...ticksOf(schedule, nowMs), sinceMs: nowMs }, { signal }),
        ),
      );
      for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
      ({ tickInMs } = rest);
    } finally {
      this.see(tickInMs);
    }
  }
}
