/*
 * Gathers what is asked for at the same time into one command, as databases gather commits: starting a command costs more than what it
 * does for one more name. While a command runs, requests wait for the next one; the first one after a pause starts at once.
 */
import { CancelledError, isError } from "@holdfast/environment";
import { onAbort } from "@holdfast/environment/stable";
import { setImmediate } from "@holdfast/environment/real-time";

/** Does the work of all items by one command, or a few. Gives an outcome for each, in their order; an `Error` fails its item alone. */
export type CombinedWork<Item, Outcome> = (
  items: readonly Item[],
  signal: AbortSignal,
) => Promise<readonly (Outcome | Error)[]>;

interface Request<Item, Outcome> {
  readonly item: Item;
  readonly outcome: PromiseWithResolvers<Outcome>;
}

/** Requests that go into one command where they can. */
export class CombinedCommand<Item, Outcome> {
  readonly #work: CombinedWork<Item, Outcome>;
  readonly #itemsMax: number;
  #waiting: Request<Item, Outcome>[] = [];
  #isRunning = false;

  /** @param itemsMax - Most items of one command: what it may say about them, and its arguments, have limits. */
  constructor(itemsMax: number, work: CombinedWork<Item, Outcome>) {
    this.#itemsMax = itemsMax;
    this.#work = work;
  }

  /** The outcome of one item. A caller that leaves does not end the command for the others; it ends when all have left. */
  add(item: Item, signal?: AbortSignal): Promise<Outcome> {
    const request = { item, outcome: Promise.withResolvers<Outcome>() };
    this.#waiting.push(request);
    const unwatch = onAbort(signal, () => {
      this.#waiting = this.#waiting.filter((other) => other !== request);
      request.outcome.reject(new CancelledError("the command", { cause: signal?.reason }));
    });
    if (!this.#isRunning) {
      this.#isRunning = true;
      // Those that are asked for in this turn of the event loop come along.
      setImmediate(() => void this.#run());
    }
    return request.outcome.promise.finally(unwatch);
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) {
      const requests = this.#waiting.splice(0, this.#itemsMax);
      const aborter = new AbortController();
      let presentCount = requests.length;
      for (const { outcome } of requests)
        outcome.promise.catch(() => {
          presentCount -= 1;
          if (presentCount === 0) aborter.abort();
        });
      try {
        const outcomes = await this.#work(
          requests.map(({ item }) => item),
          aborter.signal,
        );
        for (const [index, { outcome }] of requests.entries()) {
          const result = outcomes[index] as Outcome | Error;
          if (isError(result)) outcome.reject(result);
          else outcome.resolve(result);
        }
      } catch (error) {
        for (const { outcome } of requests) outcome.reject(error);
      }
    }
    this.#isRunning = false;
  }
}
