/*
 * Cleanups for `using`, which stand beside the step that they undo.
 *
 * A cleanup must not throw. If its block has failed too, the caller would get a `SuppressedError`, which has no `code`. So a close that can
 * fail stays in a `finally`. So does the cleanup of each read, write or transaction, because `using` takes a few hundred nanoseconds.
 */
/// <reference lib="esnext.disposable" preserve="true" />

/** Calls `cleanUp` when the enclosing block ends: `using _ = defer(unwatch)`. */
export function defer(cleanUp: () => void): Disposable {
  return { [Symbol.dispose]: cleanUp };
}

/** Like {@link defer}, for `await using`. */
export function deferAsync(cleanUp: () => Promise<unknown> | undefined): AsyncDisposable {
  return { [Symbol.asyncDispose]: async () => void (await cleanUp()) };
}
