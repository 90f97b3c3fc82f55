/*
 * The function of a transaction need not await its calls, as it does not await `tx.put`. Their rejections must not end the process: once
 * the function has thrown, all pending ones fail, and the caller gets the function's own error.
 *
 * No error of a write is lost by that. If the function has not asked for it, the transaction fails with it.
 */

const ignore = (): void => {};

/** A promise that knows whether the program has awaited it, or has given it a handler. */
class Outcome<R> extends Promise<R> {
  isAsked = false;

  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  // oxlint-disable-next-line unicorn/no-thenable
  override then<A = R, B = never>(
    onValue?: ((value: R) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isAsked = true;
    return super.then(onValue, onError);
  }

  markHandled(): void {
    void super.then(undefined, ignore);
  }
}

/** A read within a transaction. It is marked as handled only when it fails, because V8 builds an async stack only through single handlers. */
export function optionalRead<R>(read: Promise<R>): Promise<R> {
  const outcome: Promise<R> = read.catch((error: unknown) => {
    outcome.catch(ignore);
    throw error;
  });
  return outcome;
}

/** The writes of one run of a transaction's function that have a result, such as increments. */
export class OptionalWrites {
  readonly #failures: { readonly outcome: Outcome<unknown>; readonly error: unknown }[] = [];
  #pendingCount = 0;
  #drained: PromiseWithResolvers<void> | undefined;

  /** Returns the promise that the program gets for a write. */
  add<R>(write: Promise<R>): Promise<R> {
    this.#pendingCount += 1;
    const succeed = (result: R): R => {
      this.#end();
      return result;
    };
    const fail = (error: unknown): never => {
      this.#failures.push({ outcome, error });
      outcome.markHandled();
      this.#end();
      throw error;
    };
    const outcome: Outcome<R> = new Outcome((resolve) => resolve(write.then(succeed, fail)));
    return outcome;
  }

  /** Waits for the writes, after the function has returned. @throws the first error that the program has not asked for. */
  async finish(): Promise<void> {
    if (this.#pendingCount > 0) await (this.#drained = Promise.withResolvers()).promise;
    const unseen = this.#failures.find(({ outcome }) => !outcome.isAsked);
    if (unseen !== undefined) throw unseen.error;
  }

  #end(): void {
    if ((this.#pendingCount -= 1) === 0) this.#drained?.resolve();
  }
}
