/* The calls of workers' listeners that have not ended. A closing handle waits for them, except for those that wait for it. */
import { isCalledFrom } from "../call-stack.ts";
import { Alarm } from "./alarm.ts";

/** Part of the names of the two methods that stand below a listener in stack traces. */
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
    const result = listener();
    if (typeof result === "object" && result !== null && "then" in result)
      void this.awaitHoldfastListener(result);
  }

  /** Not private, because minifiers rename such methods. */
  async awaitHoldfastListener(result: unknown): Promise<void> {
    this.#pendingCount += 1;
    try {
      await result;
    } finally {
      this.#pendingCount -= 1;
      this.#alarm.ring();
    }
  }

  /** Call it within each call of `close`. */
  excuseCaller(): void {
    if (!isCalledFrom(FRAME)) return;
    this.#closingCount += 1;
    this.#alarm.ring();
  }

  async ended(): Promise<void> {
    while (!this.isIdle) await this.#alarm.next();
  }
}
