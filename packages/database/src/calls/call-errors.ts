/*
 * Adds the name and the stack of a public call to the error with which it fails.
 *
 * Most errors are made in a shared commit, a timer or another process, so their stacks lack the caller. While a rejection is handled, V8
 * knows the functions that await it. Their frames are added then, and a call that succeeds captures no stack.
 */
import {
  CancelledError,
  HoldfastError,
  isError,
  isRangeError,
  isTypeError,
} from "@holdfast/environment/internal";
import { arrivesTwice } from "@holdfast/mistakes";

/** The original message and stack of each error that has been annotated. */
const originals: WeakMap<Error, { readonly message: string; readonly stack: string }> = new WeakMap();

const thrownByProgram: WeakSet<Error> = new WeakSet();
const optional: WeakSet<Promise<unknown>> = new WeakSet();

/**
 * Matches the internal step in a cancellation message, such as "the commit", so that the call's name can replace it. A
 * more specific subject does not match, and is kept.
 */
const CANCELLED_STEP = /^[a-z ]+(?= was cancelled)/;

/** Marks an error as thrown by a user's callback, so that the surrounding call passes it on. */
export function noteThrownByProgram(error: unknown): void {
  if (isError(error)) thrownByProgram.add(error);
}

/** Marks a promise that its caller need not await, because the error also arrives in another way. */
export function optionalToAwait<R>(promise: Promise<R>): Promise<R> {
  optional.add(promise);
  void Promise.allSettled([promise]);
  return promise;
}

/** Returns a promise that settles like `inner`, but whose error is annotated with this call. */
export function outcomeOfCall<R>(call: string, inner: Promise<R>): Promise<R> {
  const outer: Promise<R> = inner.catch((error: unknown) => {
    const own = errorOfCall(call, error);
    // If the program need not await this call, its rejection is marked as handled. That is done only now, because V8
    // builds an async stack only for a promise with a single handler.
    if (optional.has(inner) || arrivesTwice(error)) void Promise.allSettled([outer]);
    throw own;
  });
  return outer;
}

/**
 * Begins a scan. If that throws, as for a wrong option, it returns a generator whose first `next()` rejects with the
 * error.
 */
export function scanOrRefusal<T>(begin: () => AsyncGenerator<T, void, void>): AsyncGenerator<T, void, void> {
  try {
    return begin();
  } catch (error) {
    return failing(errorOfCall("scan", error));
  }
}

/** Annotates the errors of a watch or an event stream with this call, both in `next` and in `ready`. */
export function streamOfCall<S extends AsyncIterator<unknown> & { readonly ready: Promise<unknown> }>(
  call: string,
  stream: S,
): S {
  const next = stream.next.bind(stream);
  return Object.defineProperties(stream, {
    next: { value: () => outcomeOfCall(call, next()), writable: true, configurable: true },
    ready: { value: outcomeOfCall(call, optionalToAwait(stream.ready)) },
  });
}

/** Adds the name of the call and the frames of its callers. If one error ends several calls, the later ones get copies. */
export function errorOfCall(call: string, error: unknown): unknown {
  const isOperating = error instanceof HoldfastError;
  if (!isOperating && !isTypeError(error) && !isRangeError(error)) return error;
  const earlier = originals.get(error);
  const isPassedOn = thrownByProgram.delete(error);
  if (earlier === undefined ? isPassedOn && !isOperating : isPassedOn || !isOperating) return error;
  const original = earlier ?? { message: error.message, stack: String(error.stack) };
  const own = earlier === undefined ? error : copyOf(error);
  originals.set(own, original);
  const message =
    own instanceof CancelledError ? original.message.replace(CANCELLED_STEP, `${call}()`) : original.message;
  const lines = original.stack.replace(original.message, () => message).split("\n");
  const here = { stack: "" };
  Error.captureStackTrace(here, errorOfCall);
  // A program's `Error.prepareStackTrace` may return anything.
  const callers = typeof here.stack === "string" ? here.stack.split("\n").slice(2) : [];
  const stack = [
    ...lines.filter((line) => !callers.includes(line)),
    `    at holdfast.${call} (<anonymous>)`,
    ...callers,
  ].join("\n");
  // The error gets the call's name, and its new message and stack. `call` is not enumerable, so errors that were deeply
  // equal stay so. A frozen error is left as it is.
  for (const [name, value] of Object.entries({ call, message, stack }))
    Reflect.defineProperty(own, name, { value, writable: true, configurable: true });
  return own;
}

function copyOf(error: Error): Error {
  const { stack: _stack, ...fields } = Object.getOwnPropertyDescriptors(error);
  const copy = Object.defineProperties(new Error(error.message), fields);
  return Object.setPrototypeOf(copy, Object.getPrototypeOf(error));
}

/** A scan whose first `next()` rejects. */
export async function* failing(error: unknown): AsyncGenerator<never, void, void> {
  yield await Promise.reject(error);
}
