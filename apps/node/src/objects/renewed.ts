/* Handles that belong to one membership, and are opened again under the next. */
import { cancellable } from "@holdfast/object-store";

/** A handle and its membership. */
export interface Tenure<T> {
  readonly value: T;
  readonly membership: { readonly isLost: boolean };
}

/** A source of handles. */
export interface Successive<T> {
  /** Waits while this process is no member. */
  current(signal: AbortSignal | undefined): Promise<Tenure<T>>;
}

/** A handle that is opened from its parent, once for each membership. */
export class Renewed<Parent, T> implements Successive<T> {
  readonly #parent: Successive<Parent>;
  readonly #open: (parent: Parent) => Promise<T>;
  #opening: Tenure<Promise<T>> | undefined;

  constructor(parent: Successive<Parent>, open: (parent: Parent) => Promise<T>) {
    this.#parent = parent;
    this.#open = open;
  }

  async current(signal: AbortSignal | undefined): Promise<Tenure<T>> {
    for (;;) {
      const { value: parent, membership } = await this.#parent.current(signal);
      if (this.#opening?.membership !== membership) this.#opening = { value: this.#open(parent), membership };
      const opening = this.#opening;
      try {
        return { value: await cancellable(opening.value, signal, "opening again"), membership };
      } catch (error) {
        if (signal?.aborted === true) throw error;
        if (this.#opening === opening) this.#opening = undefined;
        if (!membership.isLost) throw error;
      }
    }
  }

  /** For changes: if the membership ends meanwhile, the outcome is unknown and the caller gets the error. */
  async once<R>(work: (value: T) => Promise<R>, signal: AbortSignal | undefined): Promise<R> {
    return await work((await this.current(signal)).value);
  }

  /** For work that may be done twice. */
  async repeat<R>(work: (value: T) => Promise<R>, signal: AbortSignal | undefined): Promise<R> {
    for (;;) {
      const { value, membership } = await this.current(signal);
      try {
        return await work(value);
      } catch (error) {
        if (!membership.isLost) throw error;
      }
    }
  }

  /** For iterators. `rest` returns the items that have not been yielded yet. */
  async *resume<R>(
    rest: (value: T) => AsyncIterable<R>,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<R, void, void> {
    for (;;) {
      const { value, membership } = await this.current(signal);
      try {
        yield* rest(value);
        return;
      } catch (error) {
        if (!membership.isLost) throw error;
      }
    }
  }
}
