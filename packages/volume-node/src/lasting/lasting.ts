/*
 * Handles that outlast a membership: each is opened from its parent, once for each membership.
 *
 * The caller chooses the method for its kind of work, because the kind decides what to do if the membership ends during the work.
 */
import { type Cancel, cancellable } from "@holdfast/environment/internal";
import type { Membership } from "./membership.ts";

/** A handle that is valid during one membership, with that membership. */
export interface BoundHandle<T> {
  readonly value: T;
  readonly membership: Membership;
}

/** Work on the handle of one membership. */
export type Work<T, R> = (value: T, membership: Membership) => R;

/** Counts the calls under way for the user of a handle. */
export interface Caller {
  /** Called when a call begins. It may throw to refuse the call. */
  begin(): void;
  end(): void;
}

/** A handle that stays usable across memberships. */
export abstract class Lasting<T> {
  /** The handle of the present membership, if it is open. */
  abstract get now(): BoundHandle<T> | undefined;

  /** Waits while this process is not a member. */
  abstract current(signal: AbortSignal | undefined): Promise<BoundHandle<T>>;

  /** Counts as a call in progress until the returned function is called. Call it exactly once. */
  abstract hold(): Cancel;

  /** A handle that is opened from this one. */
  derive<Child>(open: Work<T, Promise<Child>>): Lasting<Child> {
    return new Derived(this, open);
  }

  /** Runs a change without retrying, since its outcome could not be determined. If the membership ends meanwhile, the caller gets the error. */
  async once<R>(work: Work<T, Promise<R>>, signal: AbortSignal | undefined): Promise<R> {
    const release = this.hold();
    try {
      const { value, membership } = this.now ?? (await this.current(signal));
      return await work(value, membership);
    } finally {
      release();
    }
  }

  /** Runs idempotent work, and retries it under the next membership if this one ends. */
  async repeat<R>(work: Work<T, Promise<R>>, signal: AbortSignal | undefined, caller?: Caller): Promise<R> {
    caller?.begin();
    const release = this.hold();
    try {
      for (;;) {
        const { value, membership } = this.now ?? (await this.current(signal));
        try {
          return await work(value, membership);
        } catch (error) {
          if (!(await membership.isLostWith(error))) throw error;
        }
      }
    } finally {
      release();
      caller?.end();
    }
  }

  /**
   * Iterates across memberships. `rest` returns the items that have not been yielded yet. Each step counts as a separate call, because an
   * iterator may be abandoned without `return`.
   */
  async *resume<R>(
    rest: Work<T, AsyncIterable<R>>,
    signal: AbortSignal | undefined,
    caller?: Caller,
  ): AsyncGenerator<R, void, void> {
    let steps: { readonly iterator: AsyncIterator<R>; readonly membership: Membership } | undefined;
    const step = (value: T, membership: Membership): Promise<IteratorResult<R>> => {
      if (steps?.membership !== membership)
        steps = { iterator: rest(value, membership)[Symbol.asyncIterator](), membership };
      return steps.iterator.next();
    };
    const leave = async (): Promise<void> => void (await steps?.iterator.return?.());
    const next = (value: T, membership: Membership): Promise<IteratorResult<R>> =>
      steps === undefined || steps.membership === membership
        ? step(value, membership)
        : leave().then(() => step(value, membership));
    let isDone = false;
    try {
      for (;;) {
        const result = await this.repeat(next, signal, caller);
        isDone = result.done === true;
        if (result.done === true) return;
        yield result.value;
      }
    } finally {
      if (!isDone) await leave();
    }
  }
}

class Derived<Parent, T> extends Lasting<T> {
  readonly #parent: Lasting<Parent>;
  readonly #open: Work<Parent, Promise<T>>;
  #opening: BoundHandle<Promise<T>> | undefined;
  #opened: BoundHandle<T> | undefined;

  constructor(parent: Lasting<Parent>, open: Work<Parent, Promise<T>>) {
    super();
    this.#parent = parent;
    this.#open = open;
  }

  get now(): BoundHandle<T> | undefined {
    return this.#opened?.membership.isOver === false ? this.#opened : undefined;
  }

  hold(): Cancel {
    return this.#parent.hold();
  }

  async current(signal: AbortSignal | undefined): Promise<BoundHandle<T>> {
    for (;;) {
      const { value: parent, membership } = await this.#parent.current(signal);
      if (this.#opening?.membership !== membership)
        this.#opening = { value: this.#open(parent, membership), membership };
      const opening = this.#opening;
      try {
        const value = await cancellable(opening.value, signal, "opening again");
        if (!membership.isOver) return (this.#opened = { value, membership });
      } catch (error) {
        if (signal?.aborted === true) throw error;
        if (this.#opening === opening) this.#opening = undefined;
        if (!(await membership.isLostWith(error))) throw error;
      }
    }
  }
}
