/*
 * Follows a function through its promises.
 *
 * Node.js has promise hooks, which leave out the function's timers and sockets. Bun and Deno lack them.
 * There `AsyncLocalStorage` is used, which follows the function into its timers too.
 */
import { AsyncLocalStorage } from "node:async_hooks";

/** A value that a function sees after each of its `await`s, between `begin` and `end`. */
export interface PromiseContext<T> {
  readonly current: T | undefined;
  begin(): void;
  end(): void;
  within<R>(value: T | undefined, work: () => R): R;
}

/** Makes the context of a thread. There may be only one. */
export function promiseContext<T>(): PromiseContext<T> {
  return "bun" in process.versions || "deno" in process.versions ? storedContext() : new HookedContext();
}

function storedContext<T>(): PromiseContext<T> {
  const storage = new AsyncLocalStorage<T | undefined>();
  return {
    get current() {
      return storage.getStore();
    },
    begin() {},
    end() {},
    within: (value, work) => storage.run(value, work),
  };
}

/** The hooks slow every promise of the thread a little, so they are installed only while a function is followed. */
class HookedContext<T> implements PromiseContext<T> {
  current: T | undefined;
  #runningCount = 0;
  #removeHooks: (() => void) | undefined;

  begin(): void {
    if ((this.#runningCount += 1) > 1) return;
    const stop = process.getBuiltinModule("node:v8").promiseHooks.createHook({
      init: (promise) => void (this.current !== undefined && new MarkedPromise(promise, this.current)),
      // The cast is safe: only `init` marks promises, and a thread has only one `PromiseContext`.
      before: (promise) => void (this.current = MarkedPromise.markOf(promise) as T | undefined),
      after: () => void (this.current = undefined),
    });
    this.#removeHooks = () => {
      Reflect.apply(stop, undefined, []);
      this.current = undefined;
    };
  }

  end(): void {
    if ((this.#runningCount -= 1) === 0) this.#removeHooks?.();
  }

  within<R>(value: T | undefined, work: () => R): R {
    const before = this.current;
    this.current = value;
    try {
      return work();
    } finally {
      this.current = before;
    }
  }
}

/** Its constructor returns its argument, so a subclass adds its private fields to that object. */
// oxlint-disable-next-line typescript/no-extraneous-class
class Extension {
  constructor(target: object) {
    return target;
  }
}

/** Attaches a value to a promise. A private field is as invisible as an entry of a `WeakMap`, and takes a fifth of the time. */
class MarkedPromise extends Extension {
  readonly #mark: unknown;

  constructor(promise: object, mark: unknown) {
    super(promise);
    this.#mark = mark;
  }

  static markOf(promise: object): unknown {
    return #mark in promise ? promise.#mark : undefined;
  }
}
