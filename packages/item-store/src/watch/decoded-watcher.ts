/*
 * A watcher of an encoded view. A change that cannot be decoded ends the loop, and the position is then directly after
 * that change.
 */
import type { Watcher, WatchEvent } from "../types/watch.ts";

/** Decodes the changes of another watcher. */
export class DecodedWatcher<Event, Key = Uint8Array> implements Watcher<Event> {
  readonly ready: Promise<string>;
  readonly #inner: Watcher<WatchEvent<Key>>;
  readonly #decode: (event: WatchEvent<Key>) => Event;
  /**
   * The position of a change that could not be decoded. It overrides that of the inner watcher, which is already at the
   * end of the page.
   */
  #stoppedAt: string | undefined;

  constructor(inner: Watcher<WatchEvent<Key>>, decode: (event: WatchEvent<Key>) => Event) {
    this.ready = inner.ready;
    this.#inner = inner;
    this.#decode = decode;
  }

  get position(): string | undefined {
    return this.#stoppedAt ?? this.#inner.position;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<Event, void>> {
    const step = await this.#inner.next();
    return step.done === true ? step : { done: false, value: this.#decode(step.value) };
  }

  async return(): Promise<IteratorResult<Event, void>> {
    await this.#inner.return();
    return { done: true, value: undefined };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async *pages(): AsyncGenerator<readonly Event[], void, void> {
    for await (const page of this.#inner.pages()) {
      const events: Event[] = [];
      try {
        for (const event of page) events.push(this.#decode(event));
      } catch (error) {
        const [last, failed] = [page[events.length - 1], page[events.length]];
        this.#stoppedAt = last?.position;
        if (last !== undefined) yield events;
        this.#stoppedAt = failed?.position;
        throw error;
      }
      yield events;
    }
  }

  close(): void {
    this.#inner.close();
  }
}
