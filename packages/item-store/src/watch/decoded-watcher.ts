/*
 * A watcher of an encoded view. A change that cannot be decoded ends the loop, and the position is then directly after
 * that change.
 */
import type { Watcher, WatchEvent } from "../types/watch.ts";
import { WatcherAround } from "./watcher-around.ts";

/** Decodes the changes of another watcher. */
export class DecodedWatcher<Event, Key = Uint8Array>
  extends WatcherAround<WatchEvent<Key>>
  implements Watcher<Event>
{
  readonly #decode: (event: WatchEvent<Key>) => Event;
  readonly #settled: (() => Promise<void> | undefined) | undefined;

  /** @param settled - Resolves when a value may be decoded. Undefined if it may now. */
  constructor(
    inner: Watcher<WatchEvent<Key>>,
    decode: (event: WatchEvent<Key>) => Event,
    settled?: () => Promise<void> | undefined,
  ) {
    super(inner);
    this.#decode = decode;
    this.#settled = settled;
  }

  async next(): Promise<IteratorResult<Event, void>> {
    const before = this.position;
    const step = await this.inner.next();
    const settling = step.done === true ? undefined : step.value.value && this.#settled?.();
    if (settling !== undefined) await this.#waitAt(before, settling);
    return step.done === true ? step : { done: false, value: this.#decode(step.value) };
  }

  async *pages(): AsyncGenerator<readonly Event[], void, void> {
    let before = this.position;
    for await (const page of this.inner.pages()) {
      const settling = page.some(({ value }) => value !== undefined) ? this.#settled?.() : undefined;
      if (settling !== undefined) await this.#waitAt(before, settling);
      before = this.position;
      const events: Event[] = [];
      try {
        for (const event of page) events.push(this.#decode(event));
      } catch (error) {
        const [last, failed] = [page[events.length - 1], page[events.length]];
        this.heldAt = last?.position;
        if (last !== undefined) yield events;
        this.heldAt = failed?.position;
        throw error;
      }
      yield events;
    }
  }

  /** If the wait fails, the position stays before the changes that were not reported. */
  async #waitAt(position: string | undefined, settling: Promise<void>): Promise<void> {
    this.heldAt = position ?? (await this.ready);
    await settling;
    this.heldAt = undefined;
  }
}
