/*
 * The callers of one member that wait to be woken by the server (D28).
 *
 * A server keeps its sleepers only in memory, so an answer from a new server wakes all callers. So does the end of the store.
 */
import { type Cancel, onAbort } from "@holdfast/environment/internal";
import type { ItemStoreServer } from "../ports/item-store-ports.ts";

/** A caller that asks to be woken. */
export interface Waker {
  /** Called at most once for each request. Spurious calls are possible. */
  readonly wake: () => void;
  /** Ends the wait. */
  readonly signal: AbortSignal | undefined;
}

/** The waits of one store. */
export class Wakes {
  readonly #server: ItemStoreServer | undefined;
  readonly #byDataset: Map<bigint, Map<Waker, Cancel>> = new Map();
  /** The term of the server that answered last. */
  #term = 0n;
  #isListening = false;

  constructor(server: ItemStoreServer | undefined) {
    this.#server = server;
  }

  /** Registers a waker. Call this before sending the request, so that no wake-up is missed. */
  add(dataset: bigint, waker: Waker): void {
    const wakers = this.#byDataset.get(dataset) ?? new Map<Waker, Cancel>();
    if (wakers.has(waker) || waker.signal?.aborted === true) return;
    const leave = (): void => {
      if (wakers.delete(waker) && wakers.size === 0) this.#byDataset.delete(dataset);
    };
    this.#byDataset.set(dataset, wakers.set(waker, onAbort(waker.signal, leave)));
    if (!this.#isListening) void this.#listen();
  }

  wake(dataset: bigint): void {
    const wakers = this.#byDataset.get(dataset) ?? [];
    this.#byDataset.delete(dataset);
    for (const [waker, unwatch] of wakers) {
      unwatch();
      waker.wake();
    }
  }

  wakeAll(): void {
    for (const dataset of Array.from(this.#byDataset.keys())) this.wake(dataset);
  }

  async #listen(): Promise<void> {
    const server = this.#server;
    if (server?.awaitWake === undefined) return;
    this.#isListening = true;
    while (this.#byDataset.size > 0) {
      const [answer] = await Promise.allSettled([server.awaitWake({ term: this.#term })]);
      if (answer.status === "rejected") {
        // The membership has ended. The next requests of the callers get that error.
        this.#isListening = false;
        return this.wakeAll();
      }
      const { term, datasets } = answer.value;
      if (term !== this.#term) this.wakeAll();
      this.#term = term;
      for (const dataset of datasets) this.wake(dataset);
    }
    this.#isListening = false;
  }
}
