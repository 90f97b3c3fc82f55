/* Closes what a program has dropped without closing it, as Node.js does with a file handle. */
import type { Cancel } from "@holdfast/environment";
import type { Scope } from "./scope.ts";

type Close = () => Promise<void>;

const registry = new FinalizationRegistry<Close>((close) => {
  close().catch((error: Error) => process.emitWarning(error));
});

/** Calls `close` when the scope closes or `resource` is collected, until the result is called. `close` must not refer to `resource`. */
export function closeWithScope(scope: Scope, resource: object, close: Close): Cancel {
  const remove = scope.addHolding(close);
  const forget = (): void => {
    remove();
    registry.unregister(forget);
  };
  const closeDropped = (): Promise<void> => {
    forget();
    return scope.isClosed ? Promise.resolve() : close();
  };
  registry.register(resource, closeDropped, forget);
  return forget;
}

/** A function of its own, because closures of one function keep each other's variables alive. */
export function closerOf(scope: Scope, closable: { close(): Promise<unknown> }): () => Promise<void> {
  return async () => void (await closable.close().finally(scope.shared.lasting.hold()));
}

/** The steps of an iterator that ends with its handle, or when it is dropped. Only a step under way counts as a call: a loop may be left without `return`. */
export async function* steps<T>(
  scope: Scope,
  begin: () => AsyncIterator<T>,
  call: Scope["call"] = (work) => scope.call(work),
): AsyncGenerator<T, void, void> {
  const { lasting } = scope.shared;
  const iterator = begin();
  const next = (): Promise<IteratorResult<T>> => call(() => iterator.next().finally(lasting.hold()));
  const end = closerOf(scope, closableOf(iterator));
  // Only this generator refers to `next`.
  const forget = closeWithScope(scope, next, end);
  try {
    for (let step = await next(); step.done !== true; step = await next()) yield step.value;
  } finally {
    forget();
    await end();
  }
}

function closableOf(iterator: AsyncIterator<unknown>): { close(): Promise<unknown> } {
  return { close: async () => await iterator.return?.() };
}
