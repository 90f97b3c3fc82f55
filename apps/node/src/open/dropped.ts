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
