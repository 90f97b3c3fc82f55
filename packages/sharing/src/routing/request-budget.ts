/*
 * Bounds the lock requests that calls make ahead of need. A scan asks for hundreds at once, so a few dozen scans would exceed the request
 * limit of the member's session, and their locks would push each other out of the cache.
 */
import { CancelledError, Mutex, unlessAborted } from "@holdfast/environment/internal";

/** A call waits while this many requests are unanswered. It is half the number of idle locks that a member caches. */
const REQUESTS_MAX = 2048;

/** The budget of one store. */
export class RequestBudget {
  readonly #mutex: Mutex = new Mutex();
  #openCount = 0;
  #waitingCount = 0;
  #room: PromiseWithResolvers<void> | undefined;

  /**
   * Calls `ask` when there is room, first come, first served, and waits for its requests. Each answer makes room, so a paused holder uses up
   * no more than the requests for its own locks.
   */
  async run(ask: () => readonly Promise<void>[], signal: AbortSignal | undefined): Promise<void> {
    if (this.#waitingCount === 0 && this.#openCount < REQUESTS_MAX) return await this.#count(ask());
    this.#waitingCount += 1;
    const cancelled = (): Error => new CancelledError("the wait for locks", { cause: signal?.reason });
    const asked = this.#mutex.run(async () => {
      while (this.#openCount >= REQUESTS_MAX) await (this.#room = Promise.withResolvers()).promise;
      this.#waitingCount -= 1;
      if (signal?.aborted === true) throw cancelled();
      return { answered: this.#count(ask()) };
    });
    const answered = asked.then((each) => each.answered);
    await unlessAborted(answered, signal, cancelled);
  }

  async #count(requests: readonly Promise<void>[]): Promise<void> {
    this.#openCount += requests.length;
    const giveBack = (): void => {
      this.#openCount -= 1;
      if (this.#openCount < REQUESTS_MAX) this.#room?.resolve();
    };
    await Promise.all(requests.map((request) => request.finally(giveBack)));
  }
}
