/*
 * Tracks the pending calls of workers' listeners. `close` waits for them, except for listeners that have called `close`
 * themselves.
 */
import { defer } from "@holdfast/environment/internal";
import { outsideBodies } from "@holdfast/mistakes";
import { isCalledFrom } from "../calls/caller.ts";
import { Alarm } from "./alarm.ts";

/** The common part of two method names below, by which a listener is recognized in a stack trace. */
const FRAME = "HoldfastListener";

/** Counts the running event listeners of one handle's queue workers, so that `close` can wait for them. */
export class ListenerCalls {
  readonly #alarm: Alarm = new Alarm();
  #pendingCount = 0;
  #closingCount = 0;

  get isIdle(): boolean {
    return this.#pendingCount <= this.#closingCount;
  }

  /** Calls a program's event listener. An exception or a rejection of the listener stays unhandled. */
  callHoldfastListener(listener: () => unknown): void {
    const result = outsideBodies(listener);
    if (typeof result === "object" && result !== null && "then" in result)
      void this.awaitHoldfastListener(result);
  }

  /**
   * Counts a listener as running until its result has settled. The method is not private, because its name must appear
   * in stack traces, and minifiers rename private methods.
   */
  async awaitHoldfastListener(result: unknown): Promise<void> {
    this.#pendingCount += 1;
    using _ = defer(() => {
      this.#pendingCount -= 1;
      this.#alarm.ring();
    });
    await result;
  }

  /**
   * If the current call comes from within an event listener, that listener is no longer waited for, so that it can
   * await `close` without a deadlock. Each call of `close` must call this.
   */
  excuseCaller(): void {
    if (!isCalledFrom(FRAME)) return;
    this.#closingCount += 1;
    this.#alarm.ring();
  }

  async ended(): Promise<void> {
    while (!this.isIdle) await this.#alarm.next();
  }
}
