/* A watcher that delivers changes only while its handle may read them. After a refusal, its position is before the first change that it has held back. */
import { defer } from "@holdfast/environment/internal";
import { type Watcher, WatcherAround, type WatchEvent } from "@holdfast/item-store/internal";

type Event = WatchEvent<string>;

/** Asked after changes have arrived. It throws to refuse them. If it resolves with false, the watch ends without an error. */
export type Admit = (events: readonly Event[]) => Promise<boolean>;

export class AdmittedWatcher extends WatcherAround<Event> implements Watcher<Event> {
  readonly #admit: Admit;

  constructor(inner: Watcher<Event>, admit: Admit) {
    super(inner);
    this.#admit = admit;
  }

  async next(): Promise<IteratorResult<Event, void>> {
    const before = this.position;
    const step = await this.inner.next();
    return step.done === true || (await this.#isAdmitted([step.value], before))
      ? step
      : { done: true, value: undefined };
  }

  async *pages(): AsyncGenerator<readonly Event[], void, void> {
    let before = this.position;
    for await (const page of this.inner.pages()) {
      if (!(await this.#isAdmitted(page, before))) return;
      before = this.position;
      yield page;
    }
  }

  async #isAdmitted(events: readonly Event[], before: string | undefined): Promise<boolean> {
    let isAdmitted = false;
    this.heldAt = before ?? (await this.ready);
    using _ = defer(() => {
      if (isAdmitted) this.heldAt = undefined;
      else this.inner.close();
    });
    return (isAdmitted = await this.#admit(events));
  }
}
