/*
 * Tracks the pending calls of workers' listeners. `close` waits for them, except for listeners that have called `close`
 * themselves.
 */
import { isCalledFrom } from "../calls/caller.ts";
import { outsideBodies } from "../mistakes/watched-bodies.ts";
import { Alarm } from "./alarm.ts";

/** The common part of two method names below, by which a listener is recognized in a stack trace. */
const FRAME = "HoldfastListener";

/** The calls of one handle. */
export class ListenerCalls {
  readonly #alarm: Alarm = new Alarm();
  #pendingCount = 0;
  #closingCount = 0;

  get isIdle(): boolean {
    return this.#pendingCount <= this.#closingCount;
  }

  /** An exception or a rejection of the listener stays unhandled. */
  callHoldfastListener(listener: () => unknown): void {
    const result = outsideBodies(listener);
    if (typeof result === "object" && result !== null && "then" in result)
      void this.awaitHoldfastListener(result);
  }

  /** Not private, because its name must appear in stack traces, and minifiers rename private methods. */
  async awaitHoldfastListener(result: unknown): Promise<void> {
    this.#pendingCount += 1;
    try {
      await result;
    } finally {
      this.#pendingCount -= 1;
      this.#alarm.ring();
    }
  }

  /** If the current caller is a listener, `close` will not wait for it. Each call of `close` must call this. */
  excuseCaller(): void {
    if (!isCalledFrom(FRAME)) return;
    this.#closingCount += 1;
    this.#alarm.ring();
  }

  async ended(): Promise<void> {
    while (!this.isIdle) await this.#alarm.next();
  }
}
