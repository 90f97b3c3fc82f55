/* A watcher that delivers changes only while its handle may read them. After a refusal, its position is before the first change that it has held back. */
import { defer } from "@holdfast/environment/internal";
import type { Watcher, WatchEvent } from "@holdfast/item-store/internal";

type Event = WatchEvent<string>;

/** Asked after changes have arrived. It throws to refuse them. If it resolves with false, the watch ends without an error. */
export type Admit = (events: readonly Event[]) => Promise<boolean>;

export class AdmittedWatcher implements Watcher<Event> {
  readonly ready: Promise<string>;
  readonly #inner: Watcher<Event>;
  readonly #admit: Admit;
  /** The position after the last delivered change, while a later one is held back. */
  #heldAt: string | undefined;

  constructor(inner: Watcher<Event>, admit: Admit) {
    this.ready = inner.ready;
    this.#inner = inner;
    this.#admit = admit;
  }

  get position(): string | undefined {
    return this.#heldAt ?? this.#inner.position;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<Event, void>> {
    const before = this.position;
    const step = await this.#inner.next();
    return step.done === true || (await this.#isAdmitted([step.value], before))
      ? step
      : { done: true, value: undefined };
  }

  async *pages(): AsyncGenerator<readonly Event[], void, void> {
    let before = this.position;
    for await (const page of this.#inner.pages()) {
      if (!(await this.#isAdmitted(page, before))) return;
      before = this.position;
      yield page;
    }
  }

  return(): Promise<IteratorResult<Event, void>> {
    return this.#inner.return();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  close(): void {
    this.#inner.close();
  }

  async #isAdmitted(events: readonly Event[], before: string | undefined): Promise<boolean> {
    let isAdmitted = false;
    this.#heldAt = before ?? (await this.ready);
    using _ = defer(() => {
      if (isAdmitted) this.#heldAt = undefined;
      else this.#inner.close();
    });
    return (isAdmitted = await this.#admit(events));
  }
}
