/* Closes resources that are garbage-collected while still open, as Node.js does with a file handle. */
import type { Cancel } from "@holdfast/environment";
import type { Scope } from "./scope.ts";

type Close = () => Promise<void>;

const registry = new FinalizationRegistry<Close>((close) => {
  close().catch((error: Error) => process.emitWarning(error));
});

/**
 * Calls `close` when the scope closes or `resource` is collected. The returned function cancels that. `close` must not
 * refer to `resource`.
 */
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

/** Creates the close callback in a separate function, because closures of one function keep each other's variables alive. */
export function closerOf(scope: Scope, closable: { close(): Promise<unknown> }): () => Promise<void> {
  return async () => void (await closable.close().finally(scope.shared.lasting.hold()));
}

/**
 * Wraps an iterator so that it closes with its handle, or when it is garbage-collected. Only a pending `next` counts as
 * a call, because a loop may be abandoned without `return`.
 */
export async function* steps<T>(
  scope: Scope,
  begin: () => AsyncIterator<T>,
  call: Scope["call"] = (work) => scope.call(work),
): AsyncGenerator<T, void, void> {
  const { lasting } = scope.shared;
  const iterator = begin();
  const next = (): Promise<IteratorResult<T>> => call(() => iterator.next().finally(lasting.hold()));
  const end = closerOf(scope, closableOf(iterator));
  // Only this generator refers to `next`, so `next` is collected when the generator is dropped.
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
