/* The part of a worker that adds the jobs of schedules. It does so even while the worker has no free slot to run them. */
import { defer, onAbort } from "@holdfast/environment/internal";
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

  /** Sets the time until a schedule may tick. Replies can arrive out of order, so the time is only ever moved earlier. */
  see(tickInMs: number | undefined): void {
    const dueAtMs = tickInMs === undefined ? Infinity : nodeClock.now() + Math.min(tickInMs, DUE_WAIT_MS_MAX);
    if (dueAtMs >= this.#dueAtMs) return;
    this.#dueAtMs = dueAtMs;
    this.#alarm.ring();
  }

  /** Waits for the timer or a new due time, and then adds the jobs of due ticks. */
  async next(): Promise<void> {
    const signal = this.#signal;
    await this.#alarm.wait(this.#dueAtMs);
    this.#alarm.reset();
    if (signal.aborted || nodeClock.now() < this.#dueAtMs) return;
    this.#dueAtMs = Infinity;
    let tickInMs: number | undefined = 0;
    using _ = defer(() => this.see(tickInMs));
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
  }
}
